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
    <artifactId>coterie-replication</artifactId>
    <name>Coterie replication</name>
    <description>The Dynamo core: quorums, hinted handoff, read repair, Merkle repair and purging</description>

    <dependencies>
        <dependency>
            <groupId>io.coterie</groupId>
            <artifactId>coterie-cluster</artifactId>
        </dependency>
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
    </dependencies>

    <build>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-jar-plugin</artifactId>
                <executions>
                    <execution>
                        <id>publish-test-fixtures</id>
                        <goals>
                            <goal>test-jar</goal>
                        </goals>
                    </execution>
                </executions>
            </plugin>
        </plugins>
    </build>
</project>
