<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.millrace</groupId>
    <artifactId>millrace-parent</artifactId>
    <version>0.3.0</version>
  </parent>

  <artifactId>millrace-client-sdk-shaded</artifactId>
  <name>Millrace :: Client SDK, shaded</name>
  <description>The Millrace SDK for Java, with private copies of gRPC, Protocol Buffers and its other libraries.</description>

  <properties>
    <third-party.phase>prepare-package</third-party.phase>
    <!-- Users also build this jar with -Dquick, and it must have the licenses then too. -->
    <third-party.skip>false</third-party.skip>
  </properties>

  <dependencies>
    <!-- It becomes part of the jar, with its libraries. Applications do not inherit an optional dependency, so this POM is published as it is. -->
    <dependency>
      <groupId>io.millrace</groupId>
      <artifactId>millrace-client-sdk</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty-shaded</artifactId>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
      </plugin>
      <!-- Without a new, empty jar, the result of the last build would be shaded again. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>default-jar</id>
            <phase>${shaded-sdk.phase}</phase>
            <configuration>
              <forceCreation>true</forceCreation>
              <archive>
                <manifestEntries>
                  <Automatic-Module-Name>io.millrace.client</Automatic-Module-Name>
                </manifestEntries>
              </archive>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <version>${maven-shade-plugin.version}</version>
        <executions>
          <execution>
            <phase>${shaded-sdk.phase}</phase>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <!-- The application provides the logging API, and annotations are not needed at run time. -->
                <excludes>
                  <exclude>org.slf4j:*</exclude>
                  <exclude>org.jspecify:*</exclude>
                  <exclude>org.codehaus.mojo:*</exclude>
                  <exclude>com.google.android:*</exclude>
                  <exclude>com.google.code.findbugs:*</exclude>
                  <exclude>com.google.errorprone:*</exclude>
                  <exclude>com.google.j2objc:*</exclude>
                </excludes>
              </artifactSet>
              <filters>
                <!-- THIRD-PARTY.txt has the licenses and notices. The other files describe the libraries under their original names. -->
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>module-info.class</exclude>
                    <exclude>META-INF/LICENSE*</exclude>
                    <exclude>META-INF/NOTICE*</exclude>
                    <exclude>META-INF/license/**</exclude>
                    <exclude>META-INF/*.versions.properties</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/proguard/**</exclude>
                    <exclude>META-INF/services/reactor.*</exclude>
                    <exclude>META-INF/versions/**</exclude>
                    <exclude>**/*.proto</exclude>
                  </excludes>
                </filter>
                <!-- Only its Java codecs are used. -->
                <filter>
                  <artifact>io.airlift:aircompressor-v3</artifact>
                  <excludes>
                    <exclude>aircompressor/**</exclude>
                  </excludes>
                </filter>
              </filters>
              <relocations>
                <relocation>
                  <pattern>com.google</pattern>
                  <shadedPattern>io.millrace.shaded.com.google</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.airlift</pattern>
                  <shadedPattern>io.millrace.shaded.io.airlift</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.grpc</pattern>
                  <shadedPattern>io.millrace.shaded.io.grpc</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.perfmark</pattern>
                  <shadedPattern>io.millrace.shaded.io.perfmark</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.pcollections</pattern>
                  <shadedPattern>io.millrace.shaded.org.pcollections</shadedPattern>
                </relocation>
                <!-- These classes extend those of Protocol Buffers, so they differ from the ones in millrace-proto. -->
                <relocation>
                  <pattern>io.millrace.proto</pattern>
                  <shadedPattern>io.millrace.shaded.io.millrace.proto</shadedPattern>
                </relocation>
                <!-- Netty derives the names of its native libraries from its package. -->
                <relocation>
                  <pattern>META-INF/native/libio_grpc_</pattern>
                  <shadedPattern>META-INF/native/libio_millrace_shaded_io_grpc_</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>META-INF/native/io_grpc_</pattern>
                  <shadedPattern>META-INF/native/io_millrace_shaded_io_grpc_</shadedPattern>
                </relocation>
              </relocations>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer" />
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer" />
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/LICENSE</resource>
                  <file>${maven.multiModuleProjectDirectory}/LICENSE</file>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/NOTICE</resource>
                  <file>${maven.multiModuleProjectDirectory}/NOTICE</file>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/THIRD-PARTY.txt</resource>
                  <file>${project.build.directory}/THIRD-PARTY.txt</file>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
