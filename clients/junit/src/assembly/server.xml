<?xml version="1.0" encoding="UTF-8"?>
<!-- The part of a package that `coterie dev` needs. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
    <id>server</id>
    <formats>
        <format>zip</format>
    </formats>
    <includeBaseDirectory>false</includeBaseDirectory>
    <files>
        <file>
            <source>${project.basedir}/../../coterie</source>
        </file>
        <file>
            <source>${project.basedir}/../../LICENSE</source>
        </file>
    </files>
    <fileSets>
        <fileSet>
            <directory>${project.basedir}/../../packaging/launcher</directory>
            <outputDirectory>packaging/launcher</outputDirectory>
            <excludes>
                <exclude>*.sh</exclude>
            </excludes>
        </fileSet>
    </fileSets>
    <dependencySets>
        <dependencySet>
            <outputDirectory>lib/node</outputDirectory>
            <useProjectArtifact>false</useProjectArtifact>
            <excludes>
                <exclude>software.amazon.awssdk:*</exclude>
            </excludes>
        </dependencySet>
    </dependencySets>
</assembly>
