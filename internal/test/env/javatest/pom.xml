<?xml version="1.0" encoding="UTF-8"?>
<!-- The class path of Oracle.java. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>cdcd</groupId>
  <artifactId>oracle</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>io.debezium</groupId><artifactId>debezium-connector-mysql</artifactId><version>3.7.1.Final</version></dependency>
    <!-- Filter and ContentBasedRouter, of the last release that Maven has. -->
    <dependency>
      <groupId>io.debezium</groupId><artifactId>debezium-scripting</artifactId><version>3.2.0.Final</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.apache.groovy</groupId><artifactId>groovy-jsr223</artifactId><version>4.0.26</version></dependency>
  </dependencies>
</project>
