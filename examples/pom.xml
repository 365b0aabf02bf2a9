<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.freno</groupId>
    <artifactId>freno</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>freno-examples</artifactId>
  <name>freno examples</name>
  <description>Builds the example projects as their readers would, and runs them before a real node and real databases</description>

  <properties>
    <!-- ./mvnw says where a JDK 17 is, if there is one. -->
    <example.java.home>${java.home}</example.java.home>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.freno</groupId>
      <artifactId>freno-spring-boot-starter</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.freno</groupId>
      <artifactId>freno-server</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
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
        <artifactId>maven-invoker-plugin</artifactId>
        <version>3.10.1</version>
        <configuration>
          <!-- Nothing of freno but what is installed here; all else from where this build has it. -->
          <localRepositoryPath>${project.build.directory}/repository</localRepositoryPath>
          <mergeUserSettings>true</mergeUserSettings>
          <properties>
            <freno.version>${project.version}</freno.version>
            <maven.repo.local.tail>${settings.localRepository}</maven.repo.local.tail>
          </properties>
          <projectsDirectory>${project.basedir}</projectsDirectory>
          <pomIncludes>
            <pomInclude>plain/pom.xml</pomInclude>
            <pomInclude>spring/pom.xml</pomInclude>
          </pomIncludes>
          <cloneProjectsTo>${project.build.directory}/projects</cloneProjectsTo>
          <javaHome>${example.java.home}</javaHome>
          <mavenOpts>-XX:+UseSerialGC -XX:TieredStopAtLevel=1</mavenOpts>
          <goals>
            <goal>package</goal>
          </goals>
          <streamLogs>false</streamLogs>
        </configuration>
        <executions>
          <execution>
            <id>build</id>
            <phase>pre-integration-test</phase>
            <goals>
              <goal>install</goal>
              <goal>run</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <example.java>${example.java.home}/bin/java</example.java>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>java17</id>
      <activation>
        <property>
          <name>env.JAVA17_HOME</name>
        </property>
      </activation>
      <properties>
        <example.java.home>${env.JAVA17_HOME}</example.java.home>
      </properties>
    </profile>
  </profiles>
</project>
