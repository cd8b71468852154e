package io.millrace.gateway.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.gateway.model.OperationModel;
import io.millrace.gateway.model.ServiceModel;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.SqsError;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqsQueryProtocolTest {

    private static OperationModel operation(String name) {
        return ServiceModel.sqs().operation(name).orElseThrow();
    }

    private static String read(String form) {
        QueryForm parsed = QueryForm.parse(form.getBytes(StandardCharsets.UTF_8));
        return parsed.read(operation(parsed.action()).input()).toString().replace('"', '\'');
    }

    @Test
    void readsFlattenedListsInNumericOrderWithTheirMaps() {
        String entry = "&SendMessageBatchRequestEntry.";
        assertThat(read("Action=SendMessageBatch" + entry + "10.Id=last" + entry + "2.MessageBody=a+%26%3D%C3%A4"
                        + entry + "2.DelaySeconds=3" + entry + "2.MessageAttribute.1.Name=n" + entry
                        + "2.MessageAttribute.1.Value.BinaryValue=AP8%3D"))
                .isEqualTo(
                        "{'Entries':[{'MessageBody':'a &=ä','DelaySeconds':3,'MessageAttributes':{'n':{'BinaryValue':'AP8='}}},{'Id':'last'}]}");
    }

    @Test
    void aSingleElementNeedsNoNumber() {
        assertThat(read("Action=GetQueueAttributes&AttributeName=All")).isEqualTo("{'AttributeNames':['All']}");
        assertThat(read("Action=CreateQueue&Attribute.Name=Policy&Attribute.Value=&Tag.1.Key=k&Tag.1.Value=v&&Version"))
                .isEqualTo("{'Attributes':{'Policy':''},'tags':{'k':'v'}}");
    }

    @ParameterizedTest
    @CsvSource({
        "MessageBody=100%, percent sign",
        "MessageBody=%E4, not valid UTF-8",
        "DelaySeconds=soon, Must be an integer",
        "MessageAttribute.1.Value.DataType=String, parameter MessageAttribute.1.Name",
        "MessageAttribute.1.Name=n&MessageAttribute.1.Value.BinaryValue=*, Must be Base64"
    })
    void namesWhatIsMalformed(String parameters, String words) {
        assertThatThrownBy(() -> read("Action=SendMessage&" + parameters))
                .isInstanceOf(AwsException.class)
                .hasMessageContaining(words);
    }

    @Test
    void writesFlattenedXmlThatPreservesText() {
        ObjectNode output = JsonNodeFactory.instance.objectNode();
        ArrayNode messages = output.putArray("Messages");
        messages.addObject().put("Body", "<a>&\r\n").putObject("Attributes").put("SenderId", "me");
        messages.addObject().putObject("MessageAttributes").putObject("n").put("BinaryValue", new byte[] {0, -1});

        assertThat(SqsBodies.success(BodyFormat.FORM, operation("ReceiveMessage"), output, "r1"))
                .asString(StandardCharsets.UTF_8)
                .endsWith(
                        "<ReceiveMessageResult><Message><Body>&lt;a&gt;&amp;&#xD;\n</Body>"
                                + "<Attribute><Name>SenderId</Name><Value>me</Value></Attribute></Message>"
                                + "<Message><MessageAttribute><Name>n</Name><Value><BinaryValue>AP8=</BinaryValue></Value></MessageAttribute></Message>"
                                + "</ReceiveMessageResult><ResponseMetadata><RequestId>r1</RequestId></ResponseMetadata></ReceiveMessageResponse>");
    }

    @Test
    void anErrorIsWellFormedWhateverItQuotes() {
        assertThat(SqsBodies.error(BodyFormat.FORM, SqsError.NO_SUCH_QUEUE, "</Message>\0", "r1"))
                .asString(StandardCharsets.UTF_8)
                .contains(
                        "<Type>Sender</Type><Code>AWS.SimpleQueueService.NonExistentQueue</Code><Message>&lt;/Message&gt;?</Message><Detail/>");
    }
}
