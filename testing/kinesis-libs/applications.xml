<?xml version="1.0" encoding="UTF-8"?>
<!-- Compiles applications with the class path of the Maven plugin that calls this, and writes the arguments of java that run them. -->
<project name="applications" default="compile">
  <target name="compile">
    <mkdir dir="${applications.directory}" />
    <!-- What the applications have in common is in one of the modules. -->
    <javac srcdir="src/applications/java" sourcepath="${applications.common}/java" destdir="${applications.directory}" release="${maven.compiler.release}" includeantruntime="false" encoding="${project.build.sourceEncoding}" classpathref="maven.plugin.classpath" />
    <copy todir="${applications.directory}">
      <fileset dir="${applications.common}/resources" />
    </copy>
    <pathconvert property="libraries" refid="maven.plugin.classpath" />
    <echo file="${applications.directory}.args">-cp ${applications.directory}:${libraries}</echo>
  </target>
</project>
