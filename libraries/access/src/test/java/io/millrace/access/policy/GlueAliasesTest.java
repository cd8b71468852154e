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
            "Action":"glue:*","Resource":"*"                                            | DeleteSchema    | orders      | true  | true
            "Action":"glue:*","Resource":"*"                                            | PutSchema       | orders      | false | false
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
}
