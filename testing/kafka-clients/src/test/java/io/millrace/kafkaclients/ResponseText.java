package io.millrace.kafkaclients;

import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;

/** Prints a response without the fields that differ between any two clusters, such as addresses, IDs and messages. */
final class ResponseText {

    private static final Pattern VARYING = Pattern.compile(
            "(host|clientHost|clusterId|rack|leader|memberId)=('[^']+'|null)|(port|producerId|logAppendTimeMs)=\\d+|topicId=(?!A{22})[\\w-]+");
    private static final Pattern MEASURED = Pattern.compile(
            "(logDir='[^']+'|(sessionId|totalBytes|usableBytes|partitionSize|logEndOffset|last\\w+Timestamp)=[1-9]\\d*|highWatermark=[1-9]\\d*(?=, currentVoters))");
    private static final Pattern DEFAULTS = Pattern.compile(
            "(, )?(errorMessage=null|batchIndexErrorMessage=null|topicId=A{22}|throttleTimeMs=0|nodeEndpoints=\\[]|recordErrors=\\[]|offlineReplicas=\\[]|preferredReadReplica=-1|\\w+AuthorizedOperations=-2147483648"
                    + "|(divergingEpoch|currentLeader|snapshotId)=\\w+\\([^)]*\\)|records=MemoryRecords\\(.*?]\\)|abortedTransactions=(null|\\[]))");

    private ResponseText() {}

    static String of(ApiMessage response) {
        removeWording(response);
        String text = DEFAULTS.matcher(response.toString()).replaceAll("");
        text = VARYING.matcher(text).replaceAll(field -> field.group().replaceFirst("=.*", "=*"));
        text = MEASURED.matcher(text).replaceAll(field -> field.group().replaceFirst("=.*", "=*"));
        text = text.replaceAll("eaderEpoch=\\d+", "eaderEpoch=*").replaceAll("\\w+\\((, )?", "(");
        text = Pattern.compile("errorCode=(-?\\d+)")
                .matcher(text)
                .replaceAll(
                        code -> Errors.forCode(Short.parseShort(code.group(1))).name());
        // Kafka sets the start offset for some failed writes and not for others. No client uses it then.
        text = text.replaceAll("(baseOffset=-1).*?logStartOffset=-?\\d+", "$1");
        return response instanceof FetchResponseData fetched ? text + " " + records(fetched) : text;
    }

    private static void removeWording(Object message) {
        try {
            for (Method method : message.getClass().getMethods()) {
                if (method.getName().matches("set(BatchIndex)?ErrorMessage")) {
                    method.invoke(message, (Object) null);

                } else if (method.getParameterCount() == 0
                        && method.getDeclaringClass().equals(message.getClass())
                        && Iterable.class.isAssignableFrom(method.getReturnType())
                        && method.invoke(message) instanceof Iterable<?> elements) {
                    elements.forEach(ResponseText::removeWording);
                }
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static List<String> records(FetchResponseData response) {
        List<String> records = new ArrayList<>();
        response.responses()
                .forEach(topic -> topic.partitions()
                        .forEach(partition -> FetchResponse.recordsOrFail(partition)
                                .batches()
                                .forEach(batch -> batch.forEach(it -> records.add(partition.partitionIndex() + "/"
                                        + it.offset() + "@" + it.timestamp() + " " + batch.compressionType() + " "
                                        + text(it.key()) + "=" + text(it.value()))))));
        return records;
    }

    private static String text(ByteBuffer bytes) {
        return bytes == null ? "null" : StandardCharsets.UTF_8.decode(bytes).toString();
    }
}
