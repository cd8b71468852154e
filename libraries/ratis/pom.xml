<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.millrace</groupId>
    <artifactId>millrace-parent</artifactId>
    <version>0.3.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>millrace-ratis</artifactId>
  <name>Millrace :: Patched Ratis</name>
  <description>The server and gRPC modules of Apache Ratis, modified by Millrace. It replaces ratis-server and ratis-grpc.</description>

  <properties>
    <!-- The patches address lines by number. docs/internals/ratis.md explains how to upgrade. -->
    <ratis.sources.sha256>fb77ec753fa5115ac8d7a22f84fa2d31db3c3b4194d9b178112ce4ebf967934d</ratis.sources.sha256>
    <ratis.grpc.sources.sha256>424cb630202c3519850016492b6b7619c953376971aaed9c9b667b41e52e24a1</ratis.grpc.sources.sha256>
    <ratis.patched>${project.build.directory}/patched-sources</ratis.patched>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.millrace</groupId>
      <artifactId>millrace-common</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-common</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-client</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-server-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-metrics-api</artifactId>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>${ratis.patched}</directory>
        <includes>
          <include>META-INF/LICENSE</include>
          <include>META-INF/NOTICE</include>
          <include>META-INF/patched-ratis-classes.txt</include>
        </includes>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>ratis-sources</id>
            <phase>initialize</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <artifact>org.apache.ratis:ratis-server:${ratis.version}:jar:sources</artifact>
            </configuration>
          </execution>
          <execution>
            <id>ratis-grpc-sources</id>
            <phase>initialize</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <artifact>org.apache.ratis:ratis-grpc:${ratis.version}:jar:sources</artifact>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>patch</id>
            <phase>generate-sources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <exec executable="${java.home}/bin/java" failonerror="true" taskname="patch">
                  <arg value="-XX:TieredStopAtLevel=1" />
                  <arg file="${project.build.sourceDirectory}/io/millrace/raft/ratis/build/SourcePatcher.java" />
                  <arg file="${project.build.directory}/dependency/ratis-server-${ratis.version}-sources.jar" />
                  <arg value="${ratis.sources.sha256}" />
                  <arg file="${project.build.directory}/dependency/ratis-grpc-${ratis.version}-sources.jar" />
                  <arg value="${ratis.grpc.sources.sha256}" />
                  <arg file="${project.basedir}/src/main/patches" />
                  <arg file="${ratis.patched}" />
                </exec>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration>
              <compileSourceRoots>
                <root>${project.build.sourceDirectory}</root>
                <root>${ratis.patched}</root>
              </compileSourceRoots>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <excludes>
            <exclude>io/millrace/raft/ratis/build/**</exclude>
          </excludes>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
