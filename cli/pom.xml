<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.freno</groupId>
    <artifactId>freno</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>freno-cli</artifactId>
  <name>freno cli</name>
  <description>The freno command</description>

  <properties>
    <!-- Most of these tests run when no other module is left to use the processors. -->
    <it.forks>3</it.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.freno</groupId>
      <artifactId>freno-server</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.freno</groupId>
      <artifactId>freno-client</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.freno</groupId>
      <artifactId>freno-change</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-classes-epoll</artifactId>
    </dependency>
    <dependency>
      <!-- Beside the one for x86-64. -->
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <classifier>linux-aarch_64</classifier>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <!-- Annotations of PostgreSQL's driver: the compiler warns of classes whose annotations it does not find.
        With the scope "provided", they would be in the SBOM, but not in the packages. -->
      <groupId>org.checkerframework</groupId>
      <artifactId>checker-qual</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.freno</groupId>
      <artifactId>freno-lab</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <!-- The tests start many processes of the command, and start them from here. -->
            <freno.jar>${project.build.directory}/freno/lib/freno.jar</freno.jar>
            <freno.skipArchives>${test.onlyQuick}</freno.skipArchives>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lib</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/freno/lib</outputDirectory>
              <overWriteSnapshots>true</overWriteSnapshots>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>default-jar</id>
            <configuration>
              <outputDirectory>${project.build.directory}/freno/lib</outputDirectory>
              <finalName>freno</finalName>
              <archive>
                <manifest>
                  <mainClass>dev.freno.cli.Freno</mainClass>
                  <addClasspath>true</addClasspath>
                  <useUniqueVersions>false</useUniqueVersions>
                </manifest>
                <manifestEntries>
                  <!-- In the manifest, because the same as a flag would keep the JVM from using its archive of modules. -->
                  <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
                </manifestEntries>
              </archive>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Lists the libraries for "./freno package", and fails if the licence of one does not allow packaging it. -->
      <id>licenses</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>license-maven-plugin</artifactId>
            <executions>
              <execution>
                <phase>package</phase>
                <goals>
                  <goal>add-third-party</goal>
                </goals>
                <configuration>
                  <outputDirectory>${project.build.directory}/licenses</outputDirectory>
                  <thirdPartyFilename>libraries.txt</thirdPartyFilename>
                  <fileTemplate>${project.basedir}/../packaging/licenses/libraries.ftl</fileTemplate>
                  <force>true</force>
                  <includedScopes>compile,runtime</includedScopes>
                  <failOnMissing>true</failOnMissing>
                  <failOnBlacklist>true</failOnBlacklist>
                  <!-- These allow shipping an unchanged library with freno. A library needs only one of them. -->
                  <includedLicenses>
                    <includedLicense>Apache-2.0</includedLicense>
                    <includedLicense>BSD-2-Clause</includedLicense>
                    <includedLicense>BSD-3-Clause</includedLicense>
                    <includedLicense>CC0-1.0</includedLicense>
                    <includedLicense>EPL-2.0</includedLicense>
                    <includedLicense>LGPL-2.1-only</includedLicense>
                    <includedLicense>LGPL-2.1-or-later</includedLicense>
                    <includedLicense>MIT</includedLicense>
                  </includedLicenses>
                  <!-- The SPDX identifier of a licence, followed by its other names in the libraries' POMs. -->
                  <licenseMerges>
                    <licenseMerge>Apache-2.0|Apache 2.0|Apache License, Version 2.0|The Apache License, Version 2.0|The Apache Software License, Version 2.0|The Apache Software License, version 2.0</licenseMerge>
                    <licenseMerge>CC0-1.0|Public Domain, per Creative Commons CC0</licenseMerge>
                    <licenseMerge>EPL-2.0|Eclipse Public License - v 2.0</licenseMerge>
                    <licenseMerge>MIT|MIT License|The MIT License</licenseMerge>
                  </licenseMerges>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <executions>
              <execution>
                <phase>package</phase>
                <goals>
                  <goal>makeBom</goal>
                </goals>
                <configuration>
                  <outputDirectory>${project.build.directory}/licenses</outputDirectory>
                  <outputFormat>json</outputFormat>
                  <projectType>application</projectType>
                  <skipAttach>true</skipAttach>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
