<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>
    <parent>
        <groupId>io.coterie</groupId>
        <artifactId>coterie</artifactId>
        <version>0.11.0-SNAPSHOT</version>
    </parent>
    <artifactId>coterie-dynamodb</artifactId>
    <name>Coterie DynamoDB API</name>
    <description>Amazon DynamoDB's API as a translation onto strong keys</description>

    <dependencies>
        <dependency>
            <groupId>io.coterie</groupId>
            <artifactId>coterie-node</artifactId>
        </dependency>
        <dependency>
            <groupId>io.coterie</groupId>
            <artifactId>coterie-storage</artifactId>
        </dependency>
        <dependency>
            <groupId>io.coterie</groupId>
            <artifactId>coterie-ring</artifactId>
        </dependency>
        <dependency>
            <groupId>tools.jackson.core</groupId>
            <artifactId>jackson-databind</artifactId>
        </dependency>
    </dependencies>

    <profiles>
        <profile>
            <!-- Not in the launcher's build, which would otherwise compile the simulator for every command. -->
            <id>test-fixtures</id>
            <activation>
                <property>
                    <name>!launcher.directory</name>
                </property>
            </activation>
            <dependencies>
                <dependency>
                    <groupId>io.coterie</groupId>
                    <artifactId>coterie-ring</artifactId>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>io.coterie</groupId>
                    <artifactId>coterie-storage</artifactId>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>io.coterie</groupId>
                    <artifactId>coterie-cluster</artifactId>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>io.coterie</groupId>
                    <artifactId>coterie-features</artifactId>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>io.coterie</groupId>
                    <artifactId>coterie-node</artifactId>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>io.coterie</groupId>
                    <artifactId>coterie-simulator</artifactId>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>io.coterie</groupId>
                    <artifactId>coterie-simulator</artifactId>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
            </dependencies>
        </profile>
    </profiles>
</project>
