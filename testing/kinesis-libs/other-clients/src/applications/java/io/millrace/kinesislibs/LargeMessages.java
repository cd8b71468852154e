package io.millrace.kinesislibs;

import com.amazon.sqs.javamessaging.AmazonSQSExtendedClient;
import com.amazon.sqs.javamessaging.ExtendedClientConfiguration;
import java.net.URI;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.model.Message;

/** Sends a message that is too large for SQS through the extended client, and prints what it sees. */
public final class LargeMessages {

    private LargeMessages() {}

    /** The arguments are the endpoints of SQS and S3, a bucket, and the access key and secret for S3. */
    public static void main(String[] args) {
        String bucket = args[2];
        String body = "0123456789".repeat(300_000);
        try (S3Client s3 = S3Client.builder()
                        .endpointOverride(URI.create(args[1]))
                        .credentialsProvider(() -> AwsBasicCredentials.create(args[3], args[4]))
                        .forcePathStyle(true)
                        .serviceConfiguration(settings -> settings.chunkedEncodingEnabled(false))
                        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                        .build();
                SqsClient sqs = new AmazonSQSExtendedClient(
                        SqsClient.builder()
                                .endpointOverride(URI.create(args[0]))
                                .build(),
                        new ExtendedClientConfiguration().withPayloadSupportEnabled(s3, bucket))) {
            String url = sqs.createQueue(create -> create.queueName("large")).queueUrl();
            sqs.sendMessage(send -> send.queueUrl(url).messageBody(body));
            System.out.println("objects after sending: "
                    + s3.listObjects(list -> list.bucket(bucket)).contents().size());
            Message message = sqs.receiveMessage(
                            receive -> receive.queueUrl(url).waitTimeSeconds(20))
                    .messages()
                    .get(0);
            System.out.println("same body: " + message.body().equals(body));
            sqs.changeMessageVisibility(change ->
                    change.queueUrl(url).receiptHandle(message.receiptHandle()).visibilityTimeout(600));
            sqs.deleteMessage(delete -> delete.queueUrl(url).receiptHandle(message.receiptHandle()));
            System.out.println("objects after deleting: "
                    + s3.listObjects(list -> list.bucket(bucket)).contents().size());
            System.out.println("in flight: "
                    + sqs.getQueueAttributes(get -> get.queueUrl(url)
                                    .attributeNamesWithStrings("ApproximateNumberOfMessagesNotVisible"))
                            .attributes()
                            .values());
        }
    }
}
