<?xml version="1.0" encoding="UTF-8"?>
<!-- Copies the manual to the directory ${manual}, with the paths of the archive in place of those of the repository. -->
<project default="manual">
  <dirname property="dist" file="${ant.file}" />
  <target name="manual">
    <delete dir="${manual}" />
    <copy todir="${manual}">
      <fileset dir="${dist}/../../docs" />
    </copy>
    <fileset id="pages" dir="${manual}" includes="**/*.md" />
    <macrodef name="rewrite">
      <attribute name="match" />
      <attribute name="to" />
      <sequential>
        <replaceregexp match="@{match}" replace="@{to}" flags="g" encoding="UTF-8">
          <fileset refid="pages" />
        </replaceregexp>
      </sequential>
    </macrodef>
    <rewrite match="(?&lt;![\w.])\./millrace(?![\w/.-])" to="bin/millrace" />
    <rewrite match="tools/examples/src/main/resources/io/millrace/examples/(?=[\w-]+\.(?:log|csv))" to="examples/" />
    <rewrite match="in a clone of this repository, with" to="in the unpacked archive, with" />
    <!-- What only the source code has. -->
    <rewrite match="\./mvnw" to="mvn -f SOURCE" />
    <rewrite match="(?&lt;![\w/.-])(deploy/docker|\.ci/|tools/examples)" to="SOURCE/\1" />
    <rewrite match="(?s)\A(# [^\n]*\n)(?=.*(?:-f SOURCE|SOURCE/))"
        to="\1&#10;&gt; `SOURCE` stands for a clone of the Millrace repository. The archive does not contain the source code.&#10;" />
  </target>
</project>
