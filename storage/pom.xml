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
    <artifactId>coterie-storage</artifactId>
    <name>Coterie storage</name>
    <description>Versions, record layouts and the storage engines</description>

    <dependencies>
        <dependency>
            <groupId>io.coterie</groupId>
            <artifactId>coterie-ring</artifactId>
        </dependency>
        <dependency>
            <groupId>io.coterie</groupId>
            <artifactId>coterie-ring</artifactId>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>org.lmdbjava</groupId>
            <artifactId>lmdbjava</artifactId>
        </dependency>
        <dependency>
            <groupId>com.github.jnr</groupId>
            <artifactId>jffi</artifactId>
            <!-- Not managed, so that the convergence check compares it with lmdbjava's. -->
            <version>${jffi.version}</version>
        </dependency>
        <dependency>
            <groupId>com.github.luben</groupId>
            <artifactId>zstd-jni</artifactId>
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

    <profiles>
        <profile>
            <id>mutations</id>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.pitest</groupId>
                        <artifactId>pitest-maven</artifactId>
                        <executions>
                            <execution>
                                <id>salvage</id>
                                <phase>process-test-classes</phase>
                                <goals>
                                    <goal>mutationCoverage</goal>
                                </goals>
                                <configuration>
                                    <targetClasses>*.core.*Salvage*,*.IndexBuilder</targetClasses>
                                    <targetTests>*.core.*Salvage*Test</targetTests>
                                    <mutationThreshold>89</mutationThreshold>
                                    <reportsDirectory>target/mutations/salvage</reportsDirectory>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
