<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <groupId>io.coterie</groupId>
    <artifactId>coterie</artifactId>
    <version>0.10.0-SNAPSHOT</version>
    <packaging>pom</packaging>

    <name>Coterie</name>
    <description>A leaderless, Dynamo-style key-value store</description>
    <inceptionYear>2026</inceptionYear>
    <licenses>
        <license>
            <name>Apache-2.0</name>
            <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
        </license>
    </licenses>

    <!-- A module may depend only on those above it. ModulesTest enforces this. -->
    <modules>
        <module>ring</module>
        <module>consensus</module>
        <module>storage</module>
        <module>replication</module>
        <module>simulator</module>
        <module>dynamodb</module>
        <module>client</module>
        <module>http-api</module>
        <module>server</module>
        <module>cli</module>
        <module>junit</module>
        <module>benchmarks</module>
        <module>packaging</module>
    </modules>

    <properties>
        <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
        <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
        <maven.compiler.release>25</maven.compiler.release>
        <compiler.warnings.flag>-Werror</compiler.warnings.flag>

        <archunit.version>1.5.1</archunit.version>
        <assertj.version>3.27.7</assertj.version>
        <aws-sdk.version>2.61.10</aws-sdk.version>
        <caffeine.version>3.3.1</caffeine.version>
        <commons-compress.version>1.28.0</commons-compress.version>
        <commons-io.version>2.22.0</commons-io.version>
        <commons-lang.version>3.22.0</commons-lang.version>
        <commons-text.version>1.15.0</commons-text.version>
        <dynamodb-enhanced.version>2.59.7</dynamodb-enhanced.version>
        <dynamodb-lock-client.version>1.5.0</dynamodb-lock-client.version>
        <errorprone.version>2.54.0</errorprone.version>
        <hash4j.version>0.32.0</hash4j.version>
        <hdrhistogram.version>2.2.2</hdrhistogram.version>
        <jackson.version>2.23.1</jackson.version>
        <!-- The version that lmdbjava uses, because its native library must match. -->
        <jffi.version>1.3.14</jffi.version>
        <jmh.version>1.37</jmh.version>
        <google-java-format.version>2.0.0</google-java-format.version>
        <jspecify.version>1.0.1</jspecify.version>
        <juniversalchardet.version>2.5.2</juniversalchardet.version>
        <junit.version>6.1.3</junit.version>
        <lmdbjava.version>0.9.3</lmdbjava.version>
        <!-- 1.5.7-20 to 1.6.0-3 spend 0.4 s of CPU time on their first call, linking foreign functions. -->
        <zstd.version>1.5.7-19</zstd.version>
        <logback.version>1.6.10</logback.version>
        <micrometer.version>1.18.1</micrometer.version>
        <netty.version>4.2.22.Final</netty.version>
        <nullaway.version>0.14.4</nullaway.version>
        <openapi-generator.version>7.27.0</openapi-generator.version>
        <opentelemetry.version>1.69.1</opentelemetry.version>
        <picocli.version>4.7.7</picocli.version>
        <pitest.version>1.30.2</pitest.version>
        <pitest-junit5.version>1.2.3</pitest-junit5.version>
        <selenium.version>4.55.0</selenium.version>
        <slf4j.version>2.0.20</slf4j.version>
        <snakeyaml.version>2.7</snakeyaml.version>
        <spring-security.version>7.2.1</spring-security.version>
        <vertx.version>5.2.4</vertx.version>

        <!-- The tiers of tests; CONTRIBUTING.md describes them. -->
        <excludedGroups>ci,long</excludedGroups>
        <!-- LMDB's ByteBuffer proxies access java.nio internals; LMDB and Netty load native code and use Unsafe. -->
        <jvm.access.flags>--add-opens=java.base/java.nio=ALL-UNNAMED
            --add-exports=java.base/sun.nio.ch=ALL-UNNAMED --enable-native-access=ALL-UNNAMED
            --sun-misc-unsafe-memory-access=allow</jvm.access.flags>
        <!-- Most tests end before the optimizing JIT compiler pays off. -->
        <tests.jvm.flags>-XX:TieredStopAtLevel=1</tests.jvm.flags>
        <!-- A module's test classes share one JVM, so that code is loaded and compiled once. -->
        <tests.forks>1</tests.forks>
        <tests.concurrent>true</tests.concurrent>
        <tests.timeout>10m</tests.timeout>
        <tests.class.archive>false</tests.class.archive>
        <property.percent>20</property.percent>
        <!-- Whether the logs of passing tests are discarded. -->
        <tests.quiet>true</tests.quiet>
        <fuzz.inputs>2000</fuzz.inputs>
        <!-- Whether this build runs only the default tests. -->
        <default.tier>false</default.tier>
    </properties>

    <dependencyManagement>
        <dependencies>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-client</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-ring</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-ring</artifactId>
                <version>${project.version}</version>
                <type>test-jar</type>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-consensus</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-storage</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-storage</artifactId>
                <version>${project.version}</version>
                <type>test-jar</type>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-replication</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-replication</artifactId>
                <version>${project.version}</version>
                <type>test-jar</type>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-simulator</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-simulator</artifactId>
                <version>${project.version}</version>
                <type>test-jar</type>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-http-api</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-http-api</artifactId>
                <version>${project.version}</version>
                <type>test-jar</type>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-dynamodb</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-server</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.coterie</groupId>
                <artifactId>coterie-cli</artifactId>
                <version>${project.version}</version>
            </dependency>

            <dependency>
                <groupId>com.fasterxml.jackson</groupId>
                <artifactId>jackson-bom</artifactId>
                <version>${jackson.version}</version>
                <type>pom</type>
                <scope>import</scope>
            </dependency>
            <!-- The first import wins, so Jackson and Netty precede Vert.x, which names versions of both. -->
            <dependency>
                <groupId>io.netty</groupId>
                <artifactId>netty-bom</artifactId>
                <version>${netty.version}</version>
                <type>pom</type>
                <scope>import</scope>
            </dependency>
            <dependency>
                <groupId>io.vertx</groupId>
                <artifactId>vertx-dependencies</artifactId>
                <version>${vertx.version}</version>
                <type>pom</type>
                <scope>import</scope>
            </dependency>
            <dependency>
                <groupId>org.junit</groupId>
                <artifactId>junit-bom</artifactId>
                <version>${junit.version}</version>
                <type>pom</type>
                <scope>import</scope>
            </dependency>

            <dependency>
                <groupId>io.vertx</groupId>
                <artifactId>vertx-core</artifactId>
                <version>${vertx.version}</version>
                <exclusions>
                    <!-- Vert.x works with either major version of Jackson, and the Java client needs Jackson 2. -->
                    <exclusion>
                        <groupId>tools.jackson.core</groupId>
                        <artifactId>*</artifactId>
                    </exclusion>
                </exclusions>
            </dependency>
            <dependency>
                <groupId>com.google.errorprone</groupId>
                <artifactId>error_prone_annotations</artifactId>
                <version>${errorprone.version}</version>
            </dependency>
            <dependency>
                <groupId>com.tngtech.archunit</groupId>
                <artifactId>archunit</artifactId>
                <version>${archunit.version}</version>
            </dependency>
            <dependency>
                <groupId>com.github.albfernandez</groupId>
                <artifactId>juniversalchardet</artifactId>
                <version>${juniversalchardet.version}</version>
            </dependency>
            <dependency>
                <groupId>org.apache.commons</groupId>
                <artifactId>commons-compress</artifactId>
                <version>${commons-compress.version}</version>
                <exclusions>
                    <!-- gzip does not need it. -->
                    <exclusion>
                        <groupId>commons-codec</groupId>
                        <artifactId>commons-codec</artifactId>
                    </exclusion>
                </exclusions>
            </dependency>
            <dependency>
                <groupId>commons-io</groupId>
                <artifactId>commons-io</artifactId>
                <version>${commons-io.version}</version>
            </dependency>
            <dependency>
                <groupId>org.apache.commons</groupId>
                <artifactId>commons-lang3</artifactId>
                <version>${commons-lang.version}</version>
            </dependency>
            <dependency>
                <groupId>org.apache.commons</groupId>
                <artifactId>commons-text</artifactId>
                <version>${commons-text.version}</version>
            </dependency>
            <dependency>
                <groupId>info.picocli</groupId>
                <artifactId>picocli</artifactId>
                <version>${picocli.version}</version>
            </dependency>
            <dependency>
                <groupId>io.micrometer</groupId>
                <artifactId>micrometer-core</artifactId>
                <version>${micrometer.version}</version>
            </dependency>
            <dependency>
                <groupId>io.micrometer</groupId>
                <artifactId>micrometer-registry-prometheus</artifactId>
                <version>${micrometer.version}</version>
            </dependency>
            <dependency>
                <groupId>org.assertj</groupId>
                <artifactId>assertj-core</artifactId>
                <version>${assertj.version}</version>
            </dependency>
            <dependency>
                <groupId>org.hdrhistogram</groupId>
                <artifactId>HdrHistogram</artifactId>
                <version>${hdrhistogram.version}</version>
            </dependency>
            <dependency>
                <groupId>org.jspecify</groupId>
                <artifactId>jspecify</artifactId>
                <version>${jspecify.version}</version>
            </dependency>
            <dependency>
                <groupId>com.github.ben-manes.caffeine</groupId>
                <artifactId>caffeine</artifactId>
                <version>${caffeine.version}</version>
                <exclusions>
                    <exclusion>
                        <groupId>com.google.errorprone</groupId>
                        <artifactId>error_prone_annotations</artifactId>
                    </exclusion>
                </exclusions>
            </dependency>
            <!-- jackson-dataformat-yaml uses it, and Vert.x names a version that is too old for that. -->
            <dependency>
                <groupId>org.yaml</groupId>
                <artifactId>snakeyaml</artifactId>
                <version>${snakeyaml.version}</version>
            </dependency>
            <dependency>
                <groupId>com.dynatrace.hash4j</groupId>
                <artifactId>hash4j</artifactId>
                <version>${hash4j.version}</version>
            </dependency>
            <dependency>
                <groupId>org.lmdbjava</groupId>
                <artifactId>lmdbjava</artifactId>
                <version>${lmdbjava.version}</version>
            </dependency>
            <dependency>
                <groupId>com.github.luben</groupId>
                <artifactId>zstd-jni</artifactId>
                <version>${zstd.version}</version>
            </dependency>
            <dependency>
                <groupId>org.openjdk.jmh</groupId>
                <artifactId>jmh-core</artifactId>
                <version>${jmh.version}</version>
            </dependency>
            <dependency>
                <groupId>org.seleniumhq.selenium</groupId>
                <artifactId>selenium-chrome-driver</artifactId>
                <version>${selenium.version}</version>
            </dependency>
            <dependency>
                <groupId>org.slf4j</groupId>
                <artifactId>slf4j-api</artifactId>
                <version>${slf4j.version}</version>
            </dependency>
            <dependency>
                <groupId>org.slf4j</groupId>
                <artifactId>jul-to-slf4j</artifactId>
                <version>${slf4j.version}</version>
            </dependency>
            <dependency>
                <groupId>org.slf4j</groupId>
                <artifactId>slf4j-jdk-platform-logging</artifactId>
                <version>${slf4j.version}</version>
            </dependency>
            <dependency>
                <groupId>ch.qos.logback</groupId>
                <artifactId>logback-classic</artifactId>
                <version>${logback.version}</version>
            </dependency>
            <dependency>
                <groupId>org.springframework.security</groupId>
                <artifactId>spring-security-crypto</artifactId>
                <version>${spring-security.version}</version>
            </dependency>
            <dependency>
                <groupId>io.opentelemetry</groupId>
                <artifactId>opentelemetry-bom</artifactId>
                <version>${opentelemetry.version}</version>
                <type>pom</type>
                <scope>import</scope>
            </dependency>
        </dependencies>
    </dependencyManagement>

    <!-- Dependencies of every module. Only JSpecify's annotations are on a node's class path. -->
    <dependencies>
        <dependency>
            <groupId>org.jspecify</groupId>
            <artifactId>jspecify</artifactId>
        </dependency>
        <dependency>
            <groupId>org.junit.jupiter</groupId>
            <artifactId>junit-jupiter</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>org.assertj</groupId>
            <artifactId>assertj-core</artifactId>
            <scope>test</scope>
        </dependency>
    </dependencies>

    <build>
        <pluginManagement>
            <plugins>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-clean-plugin</artifactId>
                    <version>3.5.0</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-resources-plugin</artifactId>
                    <version>3.5.0</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-jar-plugin</artifactId>
                    <version>3.5.1</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-dependency-plugin</artifactId>
                    <version>3.11.0</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-install-plugin</artifactId>
                    <version>3.2.0</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-deploy-plugin</artifactId>
                    <version>3.2.0</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-site-plugin</artifactId>
                    <version>3.22.0</version>
                </plugin>
                <plugin>
                    <!-- Mutation testing. The profile "mutations" of a module has one execution for each area, with
                         only that area's tests, because a surviving mutant runs every test that reaches it. -->
                    <groupId>org.pitest</groupId>
                    <artifactId>pitest-maven</artifactId>
                    <version>${pitest.version}</version>
                    <dependencies>
                        <dependency>
                            <groupId>org.pitest</groupId>
                            <artifactId>pitest-junit5-plugin</artifactId>
                            <version>${pitest-junit5.version}</version>
                        </dependency>
                    </dependencies>
                    <configuration>
                        <!-- Dropping one condition is subtler than negating it, which nearly any test detects. -->
                        <mutators>REMOVE_CONDITIONALS,VOID_METHOD_CALLS,TRUE_RETURNS</mutators>
                        <avoidCallsTo>org.slf4j,java.lang.System$Logger</avoidCallsTo>
                        <!-- What a seed detects changes with every change of the schedule. -->
                        <excludedTestClasses>*SimulationTest</excludedTestClasses>
                        <excludedGroups>ci,long</excludedGroups>
                        <parseSurefireConfig>false</parseSurefireConfig>
                        <parseSurefireArgLine>false</parseSurefireArgLine>
                        <argLine>${jvm.access.flags} -ea -Xms512m -Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1
                            -Dproperty.percent=1</argLine>
                        <outputFormats>HTML,XML</outputFormats>
                    </configuration>
                </plugin>
            </plugins>
        </pluginManagement>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-enforcer-plugin</artifactId>
                <version>3.8.0</version>
                <executions>
                    <execution>
                        <id>enforce-build-rules</id>
                        <goals>
                            <goal>enforce</goal>
                        </goals>
                        <configuration>
                            <rules>
                                <requireMavenVersion>
                                    <version>[3.10,)</version>
                                    <message>Coterie builds with Maven 3.10 or later.</message>
                                </requireMavenVersion>
                                <requireJavaVersion>
                                    <version>[25,)</version>
                                    <message>Maven must run on JDK 25 or later. To find or install one, run: export JAVA_HOME=`./coterie --java-home`</message>
                                </requireJavaVersion>
                                <requireOS>
                                    <family>!windows</family>
                                    <!-- The Java client needs no Unix shell. -->
                                    <level>WARN</level>
                                    <message>On Windows, build and run Coterie in WSL: wsl --install</message>
                                </requireOS>
                                <dependencyConvergence/>
                                <banDuplicatePomDependencyVersions/>
                                <bannedDependencies>
                                    <message>Fakes are written by hand; properties use coterie.ring.property.</message>
                                    <excludes>
                                        <exclude>org.mockito</exclude>
                                        <exclude>net.jqwik</exclude>
                                        <exclude>junit:junit</exclude>
                                    </excludes>
                                </bannedDependencies>
                            </rules>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-compiler-plugin</artifactId>
                <version>3.16.0</version>
                <configuration>
                    <parameters>true</parameters>
                    <showWarnings>true</showWarnings>
                    <compilerArgs>
                        <!-- Disabled warnings: "processing" reports annotations that no processor claims, "path" the
                             missing test class directory of a module without tests, and "classfile" Vert.x
                             annotations whose classes are not published. -->
                        <arg>-Xlint:all,-processing,-path,-classfile</arg>
                        <arg>${compiler.warnings.flag}</arg>
                    </compilerArgs>
                </configuration>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-surefire-plugin</artifactId>
                <version>3.7.0</version>
                <configuration>
                    <!-- Only Linux has the flag for huge pages, which save a simulation about a seventh of its time. -->
                    <argLine>${jvm.access.flags} -ea -Xms1g -Xmx2g -XX:+UseParallelGC -XX:ReservedCodeCacheSize=240m
                        -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -XX:-UseBASE64Intrinsics
                        ${tests.jvm.flags}</argLine>
                    <forkCount>${tests.forks}</forkCount>
                    <trimStackTrace>false</trimStackTrace>
                    <systemPropertyVariables>
                        <!-- The repository's root, for tests that read its files or start ./coterie. -->
                        <coterie.root>${maven.multiModuleProjectDirectory}</coterie.root>
                        <fuzz.inputs>${fuzz.inputs}</fuzz.inputs>
                        <property.percent>${property.percent}</property.percent>
                        <tests.class.archive>${tests.class.archive}</tests.class.archive>
                        <tests.quiet>${tests.quiet}</tests.quiet>
                    </systemPropertyVariables>
                    <properties>
                        <configurationParameters>
                            junit.jupiter.extensions.autodetection.enabled = true
                            junit.jupiter.execution.timeout.default = ${tests.timeout}
                            junit.jupiter.execution.parallel.enabled = ${tests.concurrent}
                            junit.jupiter.execution.parallel.mode.classes.default = concurrent
                            junit.jupiter.execution.parallel.config.executor-service = worker_thread_pool
                            junit.jupiter.execution.parallel.config.strategy = fixed
                            junit.jupiter.execution.parallel.config.fixed.parallelism = 3
                        </configurationParameters>
                    </properties>
                </configuration>
            </plugin>
            <plugin>
                <!-- The formatter: mvn spotless:apply -->
                <groupId>com.diffplug.spotless</groupId>
                <artifactId>spotless-maven-plugin</artifactId>
                <version>3.12.0</version>
                <configuration>
                    <java>
                        <googleJavaFormat>
                            <version>${google-java-format.version}</version>
                            <style>AOSP</style>
                        </googleJavaFormat>
                        <!-- Static imports, a blank line, then all others sorted. -->
                        <importOrder>
                            <order>\#,</order>
                        </importOrder>
                    </java>
                </configuration>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <profile>
            <!-- A newer compiler may add warnings, which must not fail a user's build. -->
            <id>newer-jdk</id>
            <activation>
                <jdk>[26,)</jdk>
            </activation>
            <properties>
                <compiler.warnings.flag>-nowarn</compiler.warnings.flag>
            </properties>
        </profile>
        <profile>
            <!-- The default tier omits the tests of two modules. The next four profiles override this one. -->
            <id>default-tests</id>
            <activation>
                <property>
                    <name>!skipTests</name>
                </property>
            </activation>
            <properties>
                <default.tier>true</default.tier>
            </properties>
        </profile>
        <profile>
            <!-- The second tier of tests, without the first: mvn verify -Pci -->
            <id>ci</id>
            <properties>
                <groups>ci</groups>
                <default.tier>false</default.tier>
                <tests.class.archive>true</tests.class.archive>
                <excludedGroups>long</excludedGroups>
            </properties>
        </profile>
        <profile>
            <!-- A test named with -Dtest runs in whichever module and default or CI tier it belongs to. -->
            <id>named-test</id>
            <activation>
                <property>
                    <name>test</name>
                </property>
            </activation>
            <properties>
                <excludedGroups>long</excludedGroups>
                <surefire.failIfNoSpecifiedTests>false</surefire.failIfNoSpecifiedTests>
                <default.tier>false</default.tier>
            </properties>
        </profile>
        <profile>
            <!-- All tiers: mvn verify -Plong. One part of the long tests: add -Dgroups=PART. -->
            <id>long</id>
            <properties>
                <excludedGroups/>
                <default.tier>false</default.tier>
                <fuzz.inputs>200000</fuzz.inputs>
                <property.percent>100</property.percent>
                <tests.jvm.flags/>
                <tests.forks>2</tests.forks>
                <tests.concurrent>false</tests.concurrent>
                <tests.timeout>30d</tests.timeout>
                <tests.class.archive>true</tests.class.archive>
            </properties>
        </profile>
        <profile>
            <!-- Error Prone on all sources and NullAway on main sources: mvn test-compile -Plint
                 They run in Maven's own JVM, for which .mvn/jvm.config opens the compiler's packages. -->
            <id>lint</id>
            <properties>
                <errorprone.plugin>-Xplugin:ErrorProne -XepExcludedPaths:.*/generated-(test-)?sources/.* -Xep:DefaultLocale:ERROR</errorprone.plugin>
                <default.tier>false</default.tier>
            </properties>
            <build>
                <!-- Classes that another build left up to date would not be checked. -->
                <directory>${project.basedir}/target/lint</directory>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-compiler-plugin</artifactId>
                        <configuration>
                            <compilerArgs combine.children="append">
                                <arg>-XDcompilePolicy=simple</arg>
                                <arg>--should-stop=ifError=FLOW</arg>
                                <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
                            </compilerArgs>
                            <annotationProcessorPaths>
                                <path>
                                    <groupId>com.google.errorprone</groupId>
                                    <artifactId>error_prone_core</artifactId>
                                    <version>${errorprone.version}</version>
                                </path>
                                <path>
                                    <groupId>com.uber.nullaway</groupId>
                                    <artifactId>nullaway</artifactId>
                                    <version>${nullaway.version}</version>
                                </path>
                            </annotationProcessorPaths>
                        </configuration>
                        <executions>
                            <execution>
                                <id>default-compile</id>
                                <configuration>
                                    <compilerArgs combine.children="append">
                                        <arg>${errorprone.plugin} -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true</arg>
                                    </compilerArgs>
                                </configuration>
                            </execution>
                            <execution>
                                <id>default-testCompile</id>
                                <configuration>
                                    <compilerArgs combine.children="append">
                                        <arg>${errorprone.plugin} -Xep:NullAway:OFF</arg>
                                    </compilerArgs>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
        <profile>
            <!-- The launcher's build. Jars are created directly after compilation, so that the build can stop before
                 the phases that download test libraries and packaging plugins. -->
            <id>launcher</id>
            <build>
                <directory>${project.basedir}/target/launcher-build</directory>
                <pluginManagement>
                    <plugins>
                        <plugin>
                            <groupId>org.apache.maven.plugins</groupId>
                            <artifactId>maven-jar-plugin</artifactId>
                            <executions>
                                <execution>
                                    <id>default-jar</id>
                                    <phase>process-classes</phase>
                                </execution>
                            </executions>
                        </plugin>
                    </plugins>
                </pluginManagement>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-enforcer-plugin</artifactId>
                        <executions>
                            <execution>
                                <id>enforce-build-rules</id>
                                <phase>none</phase>
                            </execution>
                        </executions>
                    </plugin>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-compiler-plugin</artifactId>
                        <configuration>
                            <compilerArgs combine.self="override"/>
                        </configuration>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
