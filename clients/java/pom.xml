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
    <artifactId>coterie-client</artifactId>
    <name>Coterie client</name>
    <description>The Java client: typed, asynchronous, and with no dependency but Jackson</description>

    <properties>
        <!-- Applications need not use the nodes' Jackson. docs/java-client.md states this version. -->
        <jackson.oldest.version>3.1.4</jackson.oldest.version>
    </properties>

    <dependencies>
        <dependency>
            <groupId>tools.jackson.core</groupId>
            <artifactId>jackson-databind</artifactId>
        </dependency>
        <dependency>
            <groupId>org.jspecify</groupId>
            <artifactId>jspecify</artifactId>
            <optional>true</optional>
        </dependency>
    </dependencies>

    <build>
        <resources>
            <resource>
                <directory>src/main/resources</directory>
                <filtering>true</filtering>
            </resource>
        </resources>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-jar-plugin</artifactId>
                <configuration>
                    <archive>
                        <manifestEntries>
                            <!-- The name that earlier releases got from the jar's file name. -->
                            <Automatic-Module-Name>coterie.client</Automatic-Module-Name>
                        </manifestEntries>
                    </archive>
                </configuration>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-source-plugin</artifactId>
                <version>3.5.0</version>
                <executions>
                    <execution>
                        <!-- With an explicit phase, the launcher's build does not download this plugin. -->
                        <phase>package</phase>
                        <goals>
                            <goal>jar-no-fork</goal>
                        </goals>
                    </execution>
                </executions>
            </plugin>
            <!-- mvn -pl clients/java javadoc:javadoc -->
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-javadoc-plugin</artifactId>
                <version>3.12.0</version>
                <configuration>
                    <excludePackageNames>coterie.client.internal</excludePackageNames>
                    <doclint>all,-missing</doclint>
                    <failOnWarnings>true</failOnWarnings>
                    <detectJavaApiLink>false</detectJavaApiLink>
                </configuration>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <profile>
            <id>release</id>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-javadoc-plugin</artifactId>
                        <executions>
                            <execution>
                                <goals>
                                    <goal>jar</goal>
                                </goals>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
        <profile>
            <id>ci</id>
            <build>
                <plugins>
                    <!-- Runs the same classes again, on the oldest supported Jackson. -->
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-surefire-plugin</artifactId>
                        <executions>
                            <execution>
                                <id>oldest-jackson</id>
                                <goals>
                                    <goal>test</goal>
                                </goals>
                                <configuration>
                                    <groups>!ci</groups>
                                    <reportNameSuffix>oldest-jackson</reportNameSuffix>
                                    <classpathDependencyExcludes>
                                        <exclude>com.fasterxml.jackson.core:*</exclude>
                                        <exclude>tools.jackson.core:*</exclude>
                                    </classpathDependencyExcludes>
                                    <additionalClasspathDependencies>
                                        <!-- It depends on Jackson's other two jars. -->
                                        <dependency>
                                            <groupId>tools.jackson.core</groupId>
                                            <artifactId>jackson-databind</artifactId>
                                            <version>${jackson.oldest.version}</version>
                                        </dependency>
                                    </additionalClasspathDependencies>
                                    <systemPropertyVariables>
                                        <oldest.jackson>${jackson.oldest.version}</oldest.jackson>
                                    </systemPropertyVariables>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
