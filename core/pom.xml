<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.freno</groupId>
    <artifactId>freno</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>freno-core</artifactId>
  <name>freno core</name>
  <description>Pure decisions and values: no I/O, no clock, no random, no thread</description>

  <properties>
    <!-- Unlike other tests, the simulations of turns mostly compute, and so need the optimizing compiler. -->
    <test.jvm.args>-XX:+UseSerialGC</test.jvm.args>
  </properties>
</project>
