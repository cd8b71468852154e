package io.millrace.formats.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.formats.schema.SchemaParser;
import io.millrace.formats.schema.SchemaType;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each row has the writer, the reader, and the problem if there is one. Single quotes stand for double ones. */
class CompatibilityTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'type':'array','items':'int'}                  | {'type':'array','items':['null','long']}        |
            ['null','int']                                  | 'int'                                           | the type of the value is null in version 1, but int in the new schema
            {'type':'enum','name':'E','symbols':['A','B']}  | {'type':'enum','name':'E','symbols':['A']}      | enum E in the new schema has no default and lacks B
            {'type':'enum','name':'E','symbols':['A','B']}  | {'type':'enum','name':'E','symbols':['A'],'default':'A'} |
            {'type':'fixed','name':'a.F','size':1}          | {'type':'fixed','name':'b.F','size':1}          |
            {'type':'fixed','name':'F','size':1}            | {'type':'fixed','name':'G','size':1}            | needs the other name as an alias
            {'type':'fixed','name':'F','size':1}            | ['null',{'type':'fixed','name':'G','size':1,'aliases':['F']}] |
            {'type':'long','logicalType':'timestamp-millis'} | {'type':'long','logicalType':'timestamp-micros'} | the logical type
            'long'                                          | {'type':'long','logicalType':'timestamp-micros'} |
            {'type':'bytes','logicalType':'decimal','precision':5,'scale':2} | {'type':'bytes','logicalType':'decimal','precision':9,'scale':3} | the scale
            {'type':'bytes','logicalType':'decimal','precision':5,'scale':2} | {'type':'bytes','logicalType':'decimal','precision':9,'scale':2} |
            {'type':'bytes','logicalType':'decimal','precision':2,'scale':4} | {'type':'bytes','logicalType':'decimal','precision':2,'scale':5} | the scale of the value is 4 in version 1, but 5
            'string'                                        | {'type':'bytes','logicalType':'decimal','precision':9,'scale':2} | is string in version 1, but decimal
            'string'                                        | 'bytes'                                         |
            'bytes'                                         | 'string'                                        | is bytes in version 1, but string
            'bytes'                                         | ['null','string']                               | lacks that type
            {'type':'long','connect.name':'io.debezium.time.Timestamp'} | {'type':'long','connect.name':'io.debezium.time.MicroTimestamp'} | is timestamp-millis in version 1, but timestamp-micros
            {'type':'long','connect.name':'io.debezium.time.Timestamp'} | {'type':'long','logicalType':'local-timestamp-millis'} |
            {'type':'fixed','name':'F','size':1}            | {'type':'fixed','name':'F','size':1,'aliases':['F']} |
            {'type':'record','name':'R','fields':[{'name':'a','type':{'type':'fixed','name':'F','size':1}}]} | {'type':'record','name':'R','fields':[{'name':'a','type':{'type':'fixed','name':'F','size':1}},{'name':'b','type':['null',{'type':'fixed','name':'G','size':1,'aliases':['F']}],'default':null}]} | would be read as G
            {'type':'fixed','name':'a.F','size':1}          | ['null',{'type':'fixed','name':'b.F','size':1}] | can be fixed a.F in version 1, but its union
            {'type':'fixed','name':'F','size':1}            | [{'type':'fixed','name':'F','size':1},{'type':'fixed','name':'G','size':2,'aliases':['F']}] | the size of G
            [{'type':'fixed','name':'F','size':1},{'type':'fixed','name':'G','size':1}] | {'type':'fixed','name':'G','size':1,'aliases':['F']} | two branches
            {'type':'record','name':'R','fields':[{'name':'a','type':'int'}]} | {'type':'record','name':'R','fields':[{'name':'a','type':'int'},{'name':'b','type':'int','aliases':['a']}]} | field a ambiguous
            {'type':'record','name':'R','fields':[{'name':'a','type':'int'},{'name':'b','type':'int'}]} | {'type':'record','name':'R','fields':[{'name':'b','type':'int','aliases':['a']}]} | field a ambiguous
            {'type':'record','name':'R','fields':[{'name':'a','type':'int'}]} | {'type':'record','name':'n.R','fields':[{'name':'b','type':'int','aliases':['a']}]} | only if n.R has the alias R
            """)
    void avro(String writer, String reader, String problem) {
        check(SchemaType.AVRO, writer, reader, problem);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            message M { map<string,string> m = 1; }         | message M {}                                    |
            message M { map<string,int32> m = 1; }          | message M { message E { string key = 1; int32 value = 2; } repeated E m = 1; } |
            message M { int32 a = 1; int32 b = 2; }         | message M { optional int32 a = 1; optional int64 renamed = 2; } |
            message M { int32 a = 1; }                      | message M { oneof o { int32 a = 1; int32 b = 2; } } |
            message M { int32 a = 1; oneof o { int32 b = 2; } } | message M { oneof o { int32 a = 1; int32 b = 2; } } | can set both a and b
            message M { oneof o { int32 a = 1; int32 b = 2; } } | message M { oneof o { int32 a = 1; } }      | field 2 (M.b) is missing from oneof o
            message M { int32 a = 1; }                      | message M { sint32 a = 1; }                     | the type of field 1 (M.a) is int32 in version 1, but sint32
            message M { M next = 1; } message N {}          | message M { M next = 1; }                       | message N is missing
            package a; message M {}                         | package b; message M {}                         | the package
            message M { int64 a = 1; }                      | message M { int32 a = 1; }                      | is int64 in version 1, but int32
            message M { int32 a = 1; }                      | message M { uint64 a = 1; }                     | is int32 in version 1, but uint64
            message M { fixed32 a = 1; }                    | message M { sfixed32 a = 1; }                   | is fixed32 in version 1, but sfixed32
            message M { int32 a = 1; }                      | message M { bool a = 1; }                       | is int32 in version 1, but bool
            message M { bytes a = 1; }                      | message M { string a = 1; }                     | is bytes in version 1, but string
            message M { string a = 1; uint32 b = 2; sint32 c = 3; bool d = 4; } | message M { repeated bytes a = 1; int64 b = 2; sint64 c = 3; uint32 d = 4; } |
            message M { repeated string a = 1; }            | message M { string a = 1; }                     | is repeated in version 1
            message M { int32 a = 1; int32 b = 2; }         | message M { int32 b = 1; int32 a = 2; }         | field 1 (M.b) has the number 2 in version 1, and would take the values of a
            message M { int32 a = 1; }                      | message M { int32 old_a = 1; string a = 2; }    |
            message M { map<string,M> a = 1; }              | message M { map<string,M> renamed = 1; }        |
            message M { repeated E m = 1; } message E { string key = 1; } | message M { map<string,int32> m = 1; } message E { string key = 1; } | is E in version 1, but a map
            message M { E e = 1; } enum E { Z = 0; A = 1; B = 2; } | message M { E e = 1; } enum E { Z = 0; RENAMED = 1; C = 3; } |
            message M { E e = 1; } enum E { Z = 0; A = 1; } | message M { E e = 1; } enum E { Z = 0; B = 1; A = 2; } | the number of A in enum E is 1 in version 1, but 2
            message M { E e = 1; } enum E { Z = 0; A = 1; } | message M { F e = 1; } enum F { Z = 0; B = 1; } | enum F in the new schema lacks A = 1
            message M { E e = 1; } enum E { Z = 0; A = 1; } | message M { F e = 1; } enum F { Z = 0; A = 1; } |
            """)
    void protobuf(String writer, String reader, String problem) {
        check(SchemaType.PROTOBUF, "syntax = 'proto3'; " + writer, "syntax = 'proto3'; " + reader, problem);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"%s paid = 2;", "repeated %s paid = 2;", "map<string, %s> paid = 2;", "oneof o { %s paid = 2; }"
            })
    void aFieldKeepsItsMessageType(String field) {
        String file = "syntax = 'proto3'; import 'google/protobuf/timestamp.proto'; message M { " + field
                + " } message Money { int64 cents = 1; }";
        check(
                SchemaType.PROTOBUF,
                file.formatted("google.protobuf.Timestamp"),
                file.formatted("Money"),
                "is google.protobuf.Timestamp in version 1, but Money in the new schema");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            optional int32 a = 1 [default = 5];             | optional int64 a = 1 [default = 5];             |
            optional int32 a = 1 [default = 5];             | optional int32 a = 1;                           | the default of field 1 (M.a) is 5 in version 1, but 0
            required int32 a = 1;                           | optional int32 a = 1 [default = 5];             |
            optional E e = 1; enum E { A = 1; B = 2; }      | optional E e = 1; enum E { B = 2; A = 1; }      | the default of field 1 (M.e) is 1 in version 1, but 2
            optional E e = 1; enum E { A = 1; B = 2; }      | optional E e = 1; enum E { A = 1; }             | lacks B = 2
            optional int32 e = 1;                           | optional E e = 1; enum E { A = 0; }             | is int32 in version 1, but E
            """)
    void proto2(String writer, String reader, String problem) {
        String file = "syntax = 'proto2'; message M { %s }";
        check(SchemaType.PROTOBUF, file.formatted(writer), file.formatted(reader), problem);
    }

    /** CLOSED and SEALED forbid additional and unevaluated properties. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'oneOf':[{'properties':{'a':{}},CLOSED},{'properties':{'b':{}},CLOSED}] | 'oneOf':[{'properties':{'a':{}},CLOSED},{'properties':{'b':{}},CLOSED},{'properties':{'c':{}},CLOSED}] |
            'oneOf':[{'properties':{'a':{}},CLOSED},{'properties':{'b':{}},CLOSED}] | 'oneOf':[{'properties':{'a':{},'z':{}},CLOSED},{'properties':{'b':{}},CLOSED}] |
            'oneOf':[{'properties':{'a':{}},CLOSED},{'properties':{'b':{}},CLOSED}] | 'oneOf':[{'properties':{'a':{},'b':{}},CLOSED},{'properties':{'b':{}},CLOSED}] | several branches
            'oneOf':[{'properties':{'a':{}},CLOSED}]        | 'oneOf':[{'properties':{'a':{}},CLOSED},{'properties':{'b':{}},CLOSED}] | several branches
            'oneOf':[{'required':['a']},{'required':['b']}] | 'oneOf':[{'required':['a']},{'required':['b']},{'required':['c']}] | several branches
            'type':'object','required':['m'],'properties':{'m':{'type':'object','required':['k'],'properties':{'k':{'const':1}}}} | 'oneOf':[{'properties':{'m':{'properties':{'k':{'const':1}}}}},{'properties':{'m':{'properties':{'k':{'const':2}}}}}] |
            'properties':{'a':{}},SEALED                    | 'properties':{'a':{},'b':{'type':'string'}},SEALED |
            'allOf':[{'properties':{'a':{}}}],SEALED        | 'allOf':[{'properties':{'a':{},'b':{'type':'string'}}}],SEALED |
            'oneOf':[{'properties':{'a':{}},'required':['a']},{'properties':{'b':{}},'required':['b']}],SEALED | 'oneOf':[{'properties':{'a':{}},'required':['a']},{'properties':{'b':{}},'required':['b']},{'properties':{'c':{}},'required':['c']}],SEALED |
            'properties':{'a':{},'b':{}},SEALED             | 'properties':{'a':{}},SEALED                    | unevaluatedProperties
            'anyOf':[{'properties':{'a':{}}},{}],SEALED     | 'anyOf':[{'properties':{'a':{'type':'string'}}},{}],SEALED | unevaluatedProperties
            'contains':{'const':1},'minContains':3          | 'contains':{'const':1},'minContains':2          |
            'contains':{'const':1},'minContains':3          | 'contains':{'type':'integer'}                   |
            'contains':{'const':1},'minContains':0          | 'contains':{'const':1}                          | contains
            'contains':{'const':1},'maxContains':2          | 'contains':{'const':1},'maxContains':3          |
            'contains':{'const':1},'maxContains':2          | 'contains':{'type':'integer'},'maxContains':2   | contains
            'dependentSchemas':{'a':{'required':['x']},'b':{'required':['y']}} | 'dependentSchemas':{'a':{'required':['x']}} |
            'dependentSchemas':{'a':{'required':['x']}}     | 'dependentSchemas':{'a':{'required':['y']}}     | dependentSchemas
            'dependentRequired':{'a':['x','y']}             | 'dependentRequired':{'a':['x']}                 |
            'properties':{'a':{}},CLOSED                    | 'properties':{'a':{},'b':{}},'dependentRequired':{'b':['a']},CLOSED |
            'dependentRequired':{'a':['x']}                 | 'dependentRequired':{'a':['x','y']}             | dependentRequired
            'not':{'type':'number'}                         | 'not':{'type':'integer'}                        |
            'not':{'type':'integer'}                        | 'not':{'type':'number'}                         | "not"
            'propertyNames':{'maxLength':3}                 | 'propertyNames':{'maxLength':4}                 |
            'propertyNames':{'maxLength':3}                 | 'propertyNames':{'maxLength':2}                 | propertyNames
            'if':{'required':['a']},'then':{'required':['b','c']} | 'if':{'required':['a']},'then':{'required':['b']} |
            'if':{'required':['a']},'then':{'required':['b']} | 'if':{'required':['a']},'then':{'required':['c']} | "if"
            'type':'object','required':['k'],'properties':{'k':{'enum':[1]}} | 'properties':{'k':{'enum':[1,2]}},'if':{'properties':{'k':{'const':2}}},'then':{'required':['b']} |
            'properties':{'a':{}}                           | 'properties':{'a':{'default':1}},'required':['a'] | $.a is required
            'type':'string'                                 | 'type':'string','format':'date'                 | violates "format"
            """)
    void json2020(String writer, String reader, String problem) {
        UnaryOperator<String> schema = keywords -> "{'$schema':'https://json-schema.org/draft/2020-12/schema',"
                + keywords.replace("CLOSED", "'additionalProperties':false")
                        .replace("SEALED", "'unevaluatedProperties':false")
                + "}";
        check(SchemaType.JSON, schema.apply(writer), schema.apply(reader), problem);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'type':'integer'}                              | {'$schema':'http://json-schema.org/draft-04/schema#','type':'integer'} | violates "type"
            {'contains':{}}                                 | {'contains':{},'maxContains':2}                 | "contains"
            {'type':'object'}                               | {'type':'object','properties':{'a':{'type':'string'}}} | only to an object that has "additionalProperties": false
            {'additionalProperties':false}                  | {'properties':{'a':{'type':'string'}},'additionalProperties':false} |
            {'properties':{'a':{}},'additionalProperties':false} | {'additionalProperties':false}             | $.a is allowed in version 1, but not in the new schema
            {'properties':{'a':{'type':'string'}}}          | {}                                              |
            {'properties':{'a':{}}}                         | {'properties':{'a':{}},'required':['a']}        | $.a is required
            {'type':'integer','minimum':1}                  | {'type':['number','null'],'exclusiveMinimum':0} |
            {'enum':['a','b']}                              | {'enum':['a']}                                  | a string ("b") that violates "enum"
            {'type':'string','pattern':'a','title':'x'}     | {'type':'string','pattern':'a','title':'y'}     |
            {'type':'string'}                               | {'oneOf':[{'type':'null'},{'type':'string'}]}   |
            {'type':'integer'}                              | {'oneOf':[{'type':'integer'},{'type':'number'}]} | several branches
            {'oneOf':[{'type':'null'},{'type':'string'}]}   | {'oneOf':[{'type':'null'},{'type':'string','maxLength':3}]} | violates "maxLength": 3
            {'type':'object','required':['k'],'properties':{'k':{'const':1}}} | {'oneOf':[{'properties':{'k':{'const':2}}},{'properties':{'k':{'const':1}}}]} |
            {'properties':{'n':{'$ref':'#'},'v':{'type':'integer'}}} | {'properties':{'n':{'$ref':'#'},'v':{'type':'number'}}} |
            {'$ref':'#/definitions/a','definitions':{'a':{'type':'number'}}} | {'$ref':'#/definitions/a','definitions':{'a':{'type':'integer'}}} | a number with a fraction
            {'not':{'type':'null'}}                         | {'not':{'type':'string'}}                       | cannot be checked
            {'type':'number','multipleOf':1e-999999999}     | {'type':'number','multipleOf':3}                | the new schema cannot read
            {'const':'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!'} | {'pattern':'^(.*a){30}$'}             | too complex
            """)
    void json(String writer, String reader, String problem) {
        check(SchemaType.JSON, writer, reader, problem);
    }

    @Test
    void aProblemThatManyPathsLeadToIsReportedOnce() {
        String types = IntStream.range(1, 50)
                .mapToObj(i ->
                        "{'type':'record','name':'R%d','fields':[{'name':'a','type':'R%d'},{'name':'b','type':'R%d'}]}"
                                .formatted(i, i - 1, i - 1))
                .collect(Collectors.joining(
                        ",", "[{'type':'record','name':'R0','fields':[{'name':'x','type':'%s'}]},", "]"));
        assertThat(problems(SchemaType.AVRO, types.formatted("long"), types.formatted("int")))
                .hasSize(1);
    }

    @Test
    void anExplosionOfAlternativesEndsAsIncompatible() {
        String choices = IntStream.range(0, 60)
                .mapToObj(i -> "{'anyOf':[{'required':['a%d']},{'required':['b%d']}]}".formatted(i, i))
                .collect(Collectors.joining(",", "{'allOf':[", "]}"));
        check(SchemaType.JSON, choices, "{'type':'object'}", "too complex");
        check(SchemaType.JSON, choices, choices, null);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            100 | 'required':['k'],'properties':{'k':{'const':%d},%s} |
            30  | 'properties':{'k%d':{},%s}                          |
            500 | 'properties':{'k%d':{},%s}                          | too complex
            """)
    void anEventTypeIsAddedToManyOthers(int count, String event, String problem) {
        String fields = IntStream.range(0, 10)
                .mapToObj("'f%d':{'type':'string'}"::formatted)
                .collect(Collectors.joining(","));
        IntFunction<String> events = size -> IntStream.range(0, size)
                .mapToObj(i -> "{'type':'object','additionalProperties':false," + event.formatted(i, fields) + "}")
                .collect(Collectors.joining(",", "{'oneOf':[", "]}"));
        check(SchemaType.JSON, events.apply(count), events.apply(count + 1), problem);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'oneOf':[{'type':'null'},{'type':'object','properties':{'n':%s}}]}",
                "{'additionalProperties':%s}",
                "{'contains':%s}",
                "{'not':{'not':%s}}"
            })
    void aLongChainOfReferencesEnds(String link) {
        String chain = IntStream.range(0, 210)
                .mapToObj(i -> "'d" + i + "':" + link.formatted("{'$ref':'#/definitions/d" + (i + 1) + "'}"))
                .collect(Collectors.joining(",", "{'$ref':'#/definitions/d0','definitions':{", ",'d210':%s}}"));
        check(SchemaType.JSON, chain.formatted("{}"), chain.formatted("{'type':'null'}"), "too complex");
    }

    @Test
    void aDifferenceShowsChangedLinesInTheirContext() {
        List<String> before = IntStream.range(0, 20).mapToObj(String::valueOf).toList();
        List<String> after = before.stream()
                .filter(line -> !line.equals("1"))
                .map(line -> line.equals("18") ? "x" : line)
                .toList();
        assertThat(String.join("|", SchemaText.difference(before, after)))
                .isEqualTo(" 0|-1| 2| 3| 4|...| 15| 16| 17|-18|+x| 19");
        assertThat(SchemaText.difference(before, before)).isEmpty();
        assertThat(SchemaText.lines("{\"a\":0.10000000000000000001}"))
                .containsExactly("{", "  \"a\": 0.10000000000000000001", "}");
    }

    private static void check(SchemaType type, String writer, String reader, @Nullable String problem) {
        List<String> problems = problems(type, writer, reader);
        if (problem == null) {
            assertThat(problems).isEmpty();
        } else {
            assertThat(String.join("\n", problems)).containsIgnoringCase(problem);
        }
    }

    private static List<String> problems(SchemaType type, String writer, String reader) {
        return Compatibility.problems(
                new Side("the new schema", SchemaParser.parse(type, reader.replace('\'', '"'), Map.of())),
                new Side("version 1", SchemaParser.parse(type, writer.replace('\'', '"'), Map.of())));
    }
}
