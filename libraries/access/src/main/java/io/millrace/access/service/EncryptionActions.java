package io.millrace.access.service;

import static io.millrace.access.service.Call.harmless;

import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.EncryptionServiceGrpc;
import java.util.List;

/** Declares EncryptionService: master keys, and the encryption of deliveries. */
final class EncryptionActions {

    private static final String START = "firehose:StartDeliveryStreamEncryption";
    private static final String STOP = "firehose:StopDeliveryStreamEncryption";

    static final PublicService SERVICE = new PublicService(
            EncryptionServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            harmless(EncryptionServiceGrpc.getDescribeEncryptionMethod())
                    .needsOnCluster("millrace:DescribeEncryption")
                    .logs("exclusive_start_stream_name")
                    .routine(),
            harmless(EncryptionServiceGrpc.getRotateMasterKeyMethod())
                    .needsOnCluster("millrace:RotateKeys")
                    .logs("key_id"),
            harmless(EncryptionServiceGrpc.getRewrapStreamKeysMethod())
                    .needsOnCluster("millrace:RotateKeys")
                    .logs("stream_name"),
            harmless(EncryptionServiceGrpc.getSetDeliveryEncryptionMethod())
                    .needsSome(
                            List.of(START, STOP),
                            it -> List.of(it.getKeyId().isEmpty() ? STOP : START),
                            (it, names) -> names.deliveryStream(it.getName()))
                    .logs("name key_id"));

    private EncryptionActions() {}
}
