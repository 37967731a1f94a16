<?xml version="1.0" encoding="UTF-8"?>
<!-- No module of the build: `mvn -f benchmarks/cassandra.xml` fetches Cassandra for ./coterie bench peers. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
    <modelVersion>4.0.0</modelVersion>
    <!-- As the parent, it pins the versions of all that Cassandra needs. -->
    <parent>
        <groupId>org.apache.cassandra</groupId>
        <artifactId>cassandra-parent</artifactId>
        <version>5.0.9</version>
        <relativePath/>
    </parent>
    <artifactId>cassandra-as-a-peer</artifactId>
    <packaging>pom</packaging>

    <dependencies>
        <dependency>
            <groupId>org.apache.cassandra</groupId>
            <artifactId>cassandra-all</artifactId>
            <version>${project.version}</version>
        </dependency>
    </dependencies>

    <build>
        <defaultGoal>dependency:copy-dependencies</defaultGoal>
        <plugins>
            <plugin>
                <artifactId>maven-dependency-plugin</artifactId>
                <version>3.11.0</version>
                <configuration>
                    <outputDirectory>target/cassandra</outputDirectory>
                </configuration>
            </plugin>
        </plugins>
    </build>
</project>
