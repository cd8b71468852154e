package io.millrace.access.policy;

import static io.millrace.access.policy.Requests.allowedIf;
import static io.millrace.access.policy.Requests.decide;
import static io.millrace.access.policy.Requests.put;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Operators, quantifiers, variables: does a condition hold? */
class ConditionTest {

    private static final String MISSING = "-";

    @ParameterizedTest(name = "{0} {1} of {2}: {3}")
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            StringEquals              | "a"                    | a                    | true
            StringEquals              | "a"                    | A                    | false
            StringEquals              | "a*"                   | ab                   | false
            StringEquals              | "a*"                   | a*                   | true
            StringEquals              | ["a","b"]              | b                    | true
            StringEquals              | "a"                    | -                    | false
            StringEquals              | 5                      | 5                    | true
            StringNotEquals           | ["a","b"]              | b                    | false
            StringNotEquals           | ["a","b"]              | c                    | true
            StringNotEquals           | "a"                    | -                    | true
            StringEqualsIgnoreCase    | "aB"                   | Ab                   | true
            StringNotEqualsIgnoreCase | "aB"                   | Ab                   | false
            StringLike                | "a?c*"                 | abcd                 | true
            StringLike                | "a?c*"                 | Abcd                 | false
            StringNotLike             | "a?c*"                 | abcd                 | false
            StringNotLike             | "a?c*"                 | -                    | true
            NumericEquals             | "10"                   | 10.0                 | true
            NumericEquals             | 10                     | 10                   | true
            NumericEquals             | "9007199254740993"     | 9007199254740992     | false
            NumericEquals             | "10"                   | ten                  | false
            NumericNotEquals          | "10"                   | 10                   | false
            NumericNotEquals          | "10"                   | 11                   | true
            NumericLessThan           | "10"                   | 9                    | true
            NumericLessThan           | "10"                   | 10                   | false
            NumericLessThanEquals     | "10"                   | 10                   | true
            NumericGreaterThan        | "-1"                   | -0.5                 | true
            NumericGreaterThan        | "10"                   | 10                   | false
            NumericGreaterThanEquals  | "10"                   | 10                   | true
            DateEquals                | "2030-01-01"           | 2030-01-01T00:00:00Z | true
            DateEquals                | "2030"                 | 1893456000           | true
            DateEquals                | "2030-01-01T02:00+02:00" | 2030-01-01T00:00:00Z | true
            DateNotEquals             | "2030-01"              | 2030-01-01T00:00:01Z | true
            DateLessThan              | "2030-01-01T00:00:00Z" | 2029-12-31T23:59:59.999Z | true
            DateLessThan              | "2030-01-01T00:00:00Z" | 2030-01-01T00:00:00Z | false
            DateLessThanEquals        | "2030-01-01T00:00:00Z" | 2030-01-01T00:00:00Z | true
            DateGreaterThan           | "2030-01-01T00:00:00Z" | 2030-01-01T00:00:00Z | false
            DateGreaterThanEquals     | "2030-01-01T00:00:00Z" | 2030-01-01T00:00:00Z | true
            Bool                      | "true"                 | true                 | true
            Bool                      | true                   | TRUE                 | true
            Bool                      | "false"                | true                 | false
            Bool                      | "false"                | -                    | false
            BinaryEquals              | "QUI="                 | QUI=                 | true
            BinaryEquals              | "QUI="                 | QUM=                 | false
            IpAddress                 | "203.0.113.0/24"       | 203.0.113.255        | true
            IpAddress                 | "203.0.113.0/24"       | 203.0.114.0          | false
            IpAddress                 | "203.0.113.128/25"     | 203.0.113.127        | false
            IpAddress                 | "0.0.0.0/0"            | 255.1.2.3            | true
            IpAddress                 | "0.0.0.0/0"            | ::1                  | false
            IpAddress                 | "203.0.113.7"          | 203.0.113.7          | true
            IpAddress                 | "2001:db8::/33"        | 2001:db8:7fff::1     | true
            IpAddress                 | "2001:db8::/33"        | 2001:db8:8000::1     | false
            IpAddress                 | "::1"                  | 0:0:0:0:0:0:0:1      | true
            NotIpAddress              | "203.0.113.0/24"       | 203.0.113.1          | false
            NotIpAddress              | ["10.0.0.0/8","203.0.113.0/24"] | 198.51.100.1 | true
            ArnLike                   | "arn:aws:sns:*:111122223333:finance/*" | arn:aws:sns:us-east-2:111122223333:finance/a:b | true
            ArnLike                   | "arn:aws:sns:*:111122223333:finance/*" | arn:aws:sns:us-east-2:999999999999:x:111122223333:finance/a | false
            ArnEquals                 | "arn:aws:sns:*:*:t?"   | arn:aws:sns:r:1:t1   | true
            ArnLike                   | "arn:aws:sns:*:*:*"    | no ARN               | false
            ArnNotLike                | "arn:aws:sns:*:*:*"    | arn:aws:sns:r:1:t1   | false
            ArnNotEquals              | "arn:aws:sns:*:*:*"    | arn:aws:sqs:r:1:t1   | true
            Null                      | "true"                 | -                    | true
            Null                      | "true"                 | a                    | false
            Null                      | "false"                | -                    | false
            Null                      | false                  | a,b                  | true
            StringEqualsIfExists      | "a"                    | -                    | true
            StringEqualsIfExists      | "a"                    | b                    | false
            BoolIfExists              | "true"                 | -                    | true
            StringNotEqualsIfExists   | "a"                    | -                    | true
            ForAnyValue:StringEquals  | ["a","b"]              | c,b                  | true
            ForAnyValue:StringEquals  | ["a","b"]              | c,d                  | false
            ForAnyValue:StringEquals  | "a"                    | -                    | false
            ForAnyValue:StringEqualsIfExists | "a"             | -                    | false
            ForAnyValue:StringNotEquals | ["a","b"]            | a,c                  | true
            ForAnyValue:StringNotEquals | ["a","b"]            | a,b                  | false
            ForAnyValue:StringNotEquals | "a"                  | -                    | false
            ForAllValues:StringLike   | ["a*","b"]             | a1,b                 | true
            ForAllValues:StringLike   | ["a*","b"]             | a1,c                 | false
            ForAllValues:StringLike   | "a"                    | -                    | true
            ForAllValues:StringNotLike | ["a*","b"]            | c,d                  | true
            ForAllValues:StringNotLike | ["a*","b"]            | c,a1                 | false
            StringEquals              | "a"                    | a,a                  | false
            """)
    void holds(String operator, String values, String given, boolean expected) {
        String[] context = given.equals(MISSING)
                ? new String[0]
                : Arrays.stream(given.split(","))
                        .map(value -> "test:Key=" + value)
                        .toArray(String[]::new);
        assertThat(decide(put(context), compared(operator, values)).isAllowed()).isEqualTo(expected);
    }

    @ParameterizedTest(name = "{0} {1} of {2}: {3}")
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            StringEquals    | "${aws:username}"              | alice    | true
            StringEquals    | "${AWS:UserName}"              | alice    | true
            StringEquals    | "${aws:username}"              | bob      | false
            StringLike      | "${aws:username}-*"            | alice-1  | true
            StringEqualsIgnoreCase | "TEAM-${test:team}"     | team-x*Y | true
            StringLike      | "${test:team}"                 | x*Y      | true
            StringLike      | "${test:team}"                 | xzY      | false
            StringLike      | "a${*}b${?}c${$}"              | a*b?c$   | true
            StringLike      | "a${*}b"                       | axb      | false
            StringEquals    | "${test:none, 'nobody'}"       | nobody   | true
            StringEquals    | "${aws:username, 'nobody'}"    | alice    | true
            StringEquals    | "${test:none}"                 | ${test:none} | false
            StringEquals    | ["${test:none}", "a"]          | a        | true
            StringNotEquals | "${test:none}"                 | a        | true
            StringLike      | "${test:none}*"                | a        | false
            StringLike      | "${test:empty}*"               | a        | false
            StringEquals    | "${test:several}"              | a        | false
            """)
    void knowsVariables(String operator, String values, String given, boolean expected) {
        AccessRequest request =
                put("test:key=" + given, "test:team=x*Y", "test:empty=", "test:several=a", "test:several=b");
        assertThat(decide(request, compared(operator, values)).isAllowed()).isEqualTo(expected);
    }

    private static PolicyDocument compared(String operator, String values) {
        return PolicyDocument.parse(PolicyType.IDENTITY, """
                {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "*", "Resource": "*",
                 "Condition": {"%s": {"test:key": %s}}}}""".formatted(operator, values));
    }

    @Test
    void knowsNoVariablesInTheOldVersion() {
        String json = "{'Statement':{'Effect':'Allow','Action':'*','Resource':'*','Condition':"
                + "{'StringEquals':{'test:key':'${aws:username}'}}}}";
        assertThat(decide(put("test:key=alice"), Requests.identity(json)).isAllowed())
                .isFalse();
        assertThat(decide(put("test:key=${aws:username}"), Requests.identity(json))
                        .isAllowed())
                .isTrue();
    }

    @Test
    void needsAllConditions() {
        PolicyDocument policy = allowedIf(
                "{'Bool':{'aws:SecureTransport':'true'},'StringEquals':{'aws:username':['alice','bob'],'test:a':'1'}}");
        assertThat(decide(put("aws:SecureTransport=true", "test:a=1"), policy).isAllowed())
                .isTrue();
        assertThat(decide(put("aws:SecureTransport=true", "test:a=2"), policy).isAllowed())
                .isFalse();
        assertThat(decide(put("aws:SecureTransport=false", "test:a=1"), policy).isAllowed())
                .isFalse();
    }

    @Test
    void believesTheContextNothingOfThePrincipal() {
        PolicyDocument policy = allowedIf("{'StringEquals':{'aws:username':'root'}}");
        assertThat(decide(put("aws:username=root"), policy).isAllowed()).isFalse();
    }
}
