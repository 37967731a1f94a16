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
    <artifactId>coterie-cluster</artifactId>
    <name>Coterie cluster</name>
    <description>Peer connections, messages, gossip, membership, and what a shard's roles share</description>

    <dependencies>
        <dependency>
            <groupId>io.coterie</groupId>
            <artifactId>coterie-consensus</artifactId>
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
            <groupId>com.github.ben-manes.caffeine</groupId>
            <artifactId>caffeine</artifactId>
        </dependency>
        <dependency>
            <groupId>io.vertx</groupId>
            <artifactId>vertx-core</artifactId>
        </dependency>
        <dependency>
            <groupId>org.slf4j</groupId>
            <artifactId>slf4j-api</artifactId>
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
            <groupId>io.netty</groupId>
            <artifactId>netty-pkitesting</artifactId>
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
