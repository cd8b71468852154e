<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.millrace</groupId>
    <artifactId>millrace-parent</artifactId>
    <version>0.3.0</version>
    <relativePath>../pom.xml</relativePath>
  </parent>

  <artifactId>millrace-analytics</artifactId>
  <packaging>pom</packaging>
  <name>Millrace :: Analytics</name>
  <description>Versions for the modules that use Apache Flink. No server module depends on them.</description>

  <modules>
    <module>flink-connector</module>
    <module>sql</module>
  </modules>

  <properties>
    <flink.version>2.3.0</flink.version>
    <!-- The version on which flink-statebackend-rocksdb depends. -->
    <frocksdb.version>8.10.0-ververica-1.0</frocksdb.version>
    <jline.version>4.7.1</jline.version>
    <randomcutforest.version>4.4.0</randomcutforest.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- Transitive dependencies, pinned so that every path of the dependency graph agrees. -->
      <dependency>
        <groupId>com.google.code.findbugs</groupId>
        <artifactId>jsr305</artifactId>
        <version>3.0.2</version>
      </dependency>
      <dependency>
        <groupId>org.apache.commons</groupId>
        <artifactId>commons-compress</artifactId>
        <version>1.28.0</version>
      </dependency>
      <dependency>
        <groupId>commons-io</groupId>
        <artifactId>commons-io</artifactId>
        <version>${commons-io.version}</version>
      </dependency>
      <dependency>
        <groupId>org.xerial.snappy</groupId>
        <artifactId>snappy-java</artifactId>
        <version>1.1.10.13</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <profiles>
    <!-- The tests need servers. The launcher sets sql.only, so that it does not rebuild the jars of a running development cluster. -->
    <profile>
      <id>servers-for-tests</id>
      <activation>
        <property>
          <name>!sql.only</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.millrace</groupId>
          <artifactId>millrace-cli</artifactId>
          <scope>test</scope>
          <!-- Flink brings its own version. -->
          <exclusions>
            <exclusion>
              <groupId>at.yawk.lz4</groupId>
              <artifactId>lz4-java</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
        <!-- Netty's bill of materials gives the servers' native libraries the scope runtime, which would distribute them. -->
        <dependency>
          <groupId>io.netty</groupId>
          <artifactId>netty-transport-native-epoll</artifactId>
          <classifier>linux-x86_64</classifier>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.netty</groupId>
          <artifactId>netty-transport-native-epoll</artifactId>
          <classifier>linux-aarch_64</classifier>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.netty</groupId>
          <artifactId>netty-tcnative-boringssl-static</artifactId>
          <classifier>linux-x86_64</classifier>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.netty</groupId>
          <artifactId>netty-tcnative-boringssl-static</artifactId>
          <classifier>linux-aarch_64</classifier>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.netty</groupId>
          <artifactId>netty-tcnative-boringssl-static</artifactId>
          <classifier>osx-x86_64</classifier>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.netty</groupId>
          <artifactId>netty-tcnative-boringssl-static</artifactId>
          <classifier>osx-aarch_64</classifier>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.netty</groupId>
          <artifactId>netty-tcnative-boringssl-static</artifactId>
          <classifier>windows-x86_64</classifier>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.millrace</groupId>
          <artifactId>millrace-testkit</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.millrace</groupId>
          <artifactId>millrace-test-cluster</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
