<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>
    <parent>
        <groupId>io.coterie</groupId>
        <artifactId>coterie</artifactId>
        <version>0.11.0-SNAPSHOT</version>
        <relativePath>../../pom.xml</relativePath>
    </parent>
    <artifactId>coterie-simulator-commands</artifactId>
    <name>Coterie simulator commands</name>
    <description>The commands simulate and protocol, apart from the simulator because they need the command line</description>

    <dependencies>
        <dependency>
            <groupId>io.coterie</groupId>
            <artifactId>coterie-simulator</artifactId>
        </dependency>
        <dependency>
            <groupId>io.coterie</groupId>
            <artifactId>coterie-cli</artifactId>
        </dependency>
    </dependencies>

    <profiles>
        <profile>
            <!-- Not in the launcher's build, which compiles no tests and could not resolve them. -->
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
            </dependencies>
        </profile>
    </profiles>
</project>
