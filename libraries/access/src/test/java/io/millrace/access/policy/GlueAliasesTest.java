package io.millrace.access.policy;

import static io.millrace.access.policy.Requests.decide;
import static io.millrace.access.policy.Requests.request;
import static io.millrace.access.policy.Requests.statements;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.access.policy.Decision.Outcome;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GlueAliasesTest {

    @ParameterizedTest(name = "{0} with {1} on {2}: allows {3}, denies {4}")
    @CsvSource(delimiter = '|', textBlock = """
            "Action":"glue:GetSchemaVersion","Resource":"*"                             | DescribeSchema  | orders      | true  | true
            "Action":"glue:GetSchemaVersion","Resource":"*"                             | RegisterSchema  | orders      | false | false
            "Action":"glue:GetSchemaByDefinition","Resource":"*"                        | DescribeSchema  | orders      | false | true
            "Action":"glue:RegisterSchemaVersion","Resource":"*"                        | RegisterSchema  | orders      | false | true
            "Action":["glue:CreateSchema","glue:Register*"],"Resource":"*"              | RegisterSchema  | orders      | true  | true
            "Action":["glue:CreateSchema","glue:Register*"],"Resource":"*"              | ConfigureSchema | orders      | false | false
            "Action":"glue:*","Resource":"*"                                            | DeleteSchema    | orders      | false | true
            "Action":"glue:*","Resource":"*"                                            | ConfigureSchema | *           | false | true
            "Action":"glue:*","Resource":"*"                                            | ListSchemas     | *           | false | true
            "Action":"glue:*","Resource":"*"                                            | PutSchema       | orders      | false | false
            "Action":"*","Resource":"arn:aws:glue:*"                                    | DeleteSchema    | orders      | false | true
            "Action":"*","Resource":"arn:aws:glue:*"                                    | PutSchema       | orders      | false | true
            "NotAction":"glue:*","Resource":"*"                                         | DeleteSchema    | orders      | false | true
            "Action":"*","NotResource":"arn:aws:glue:*"                                 | ConfigureSchema | orders      | false | true
            "Action":"glue:DeleteRegistry","Resource":"*"                               | DeleteSchema    | orders      | false | false
            "Action":"glue:GetTable","Resource":"*"                                     | DescribeSchema  | orders      | false | false
            "NotAction":"glue:GetSchemaVersion","Resource":"*"                          | DescribeSchema  | orders      | false | false
            "NotAction":"glue:CreateSchema","Resource":"*"                              | RegisterSchema  | orders      | false | true
            "NotAction":"millrace:*","Resource":"*"                                     | DescribeSchema  | orders      | false | false
            "Action":"*","Resource":"arn:aws:glue:*:*:schema/default-registry/orders"   | DescribeSchema  | orders      | true  | true
            "Action":"*","Resource":"arn:aws:glue:*:*:schema/default-registry/*"        | DescribeSchema  | shop/orders | false | false
            "Action":"*","Resource":"arn:aws:glue:*:*:schema/default-registry/*"        | DescribeSchema  | *           | false | false
            "Action":"*","Resource":"arn:aws:glue:*:*:schema/*"                         | DescribeSchema  | *           | true  | true
            "Action":"glue:*","Resource":"arn:aws:glue:*:*:schema/shop/orders"          | DescribeSchema  | shop/orders | true  | true
            "Action":"glue:*","Resource":"arn:aws:glue:*:*:registry/shop"               | DescribeSchema  | shop/orders | false | true
            "Action":"glue:*","Resource":"arn:aws:millrace:*:*:schema/shop/*"           | DescribeSchema  | shop/orders | true  | true
            "Action":"glue:*","NotResource":"arn:aws:glue:*:*:registry/shop"            | DescribeSchema  | shop/orders | false | true
            "Action":"*","NotResource":"arn:aws:glue:*:*:schema/shop/*"                 | DescribeSchema  | shop/orders | false | false
            "Action":"*","NotResource":"arn:aws:millrace:*:*:schema/orders"             | DescribeSchema  | orders      | false | false
            """)
    void aStatementForGlueNeverGrantsMoreOrDeniesLessThanItSays(
            String elements, String action, String subject, boolean allows, boolean denies) {
        AccessRequest request =
                request("millrace:" + action, "arn:aws:millrace:us-east-1:123456789012:schema/" + subject);

        assertThat(decide(request, statements("{'Effect':'Allow'," + elements + "}"))
                        .isAllowed())
                .isEqualTo(allows);
        assertThat(decide(request, statements("{'Effect':'Deny'," + elements + "}"))
                                .outcome()
                        == Outcome.EXPLICITLY_DENIED)
                .isEqualTo(denies);
    }

    @ParameterizedTest
    @CsvSource({
        "glue:*, arn:aws:glue:*, millrace:RegisterSchema, *",
        "glue:*, arn:aws:glue:*, *, arn:aws:millrace:*:*:schema/shop/orders",
        "millrace:*, arn:aws:millrace:*, glue:CreateSchema, *",
        "millrace:*, arn:aws:millrace:*, *, arn:aws:glue:*:*:schema/shop/orders"
    })
    void aDenyInOneSpellingBeatsAnAllowInTheOther(String allowed, String on, String denied, String deniedOn) {
        AccessRequest request =
                request("millrace:RegisterSchema", "arn:aws:millrace:us-east-1:123456789012:schema/shop/orders");
        String allow = "{'Effect':'Allow','Action':'%s','Resource':'%s'}".formatted(allowed, on);
        String deny = "{'Effect':'Deny','Action':'%s','Resource':'%s'}".formatted(denied, deniedOn);

        assertThat(decide(request, statements(allow)).isAllowed()).isTrue();
        assertThat(decide(request, statements(allow + "," + deny)).outcome()).isEqualTo(Outcome.EXPLICITLY_DENIED);
    }
}
