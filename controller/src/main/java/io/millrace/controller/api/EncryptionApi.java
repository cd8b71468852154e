package io.millrace.controller.api;

import io.grpc.stub.StreamObserver;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.calls.Forwarding;
import io.millrace.controller.command.Response;
import io.millrace.controller.encryption.DataKeyKeeper;
import io.millrace.controller.encryption.EncryptionSettings;
import io.millrace.proto.api.v1.DescribeEncryptionRequest;
import io.millrace.proto.api.v1.DescribeEncryptionResponse;
import io.millrace.proto.api.v1.EncryptionServiceGrpc;
import io.millrace.proto.api.v1.MasterKey;
import io.millrace.proto.api.v1.RewrapStreamKeysRequest;
import io.millrace.proto.api.v1.RotateMasterKeyRequest;
import io.millrace.proto.api.v1.RotateMasterKeyResponse;
import io.millrace.proto.api.v1.SetDeliveryEncryptionRequest;
import io.millrace.proto.api.v1.StreamEncryption;
import io.millrace.proto.api.v1.UpdateStreamSettingsRequest;
import io.millrace.proto.storage.v1.DataKeyState;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** EncryptionService on a controller. The leader responds, and the others forward the call to it. Handlers do not block. */
public final class EncryptionApi extends EncryptionServiceGrpc.EncryptionServiceImplBase {

    private static final int PAGE_SIZE = 1000;

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final EncryptionSettings settings;
    private final DataKeyKeeper keeper;

    public EncryptionApi(
            AdminBackend backend, Forwarding forwarding, EncryptionSettings settings, DataKeyKeeper keeper) {
        this.backend = backend;
        this.calls = new AdminCalls(backend, forwarding);
        this.settings = settings;
        this.keeper = keeper;
    }

    @Override
    public void describeEncryption(
            DescribeEncryptionRequest request, StreamObserver<DescribeEncryptionResponse> caller) {
        calls.read(EncryptionServiceGrpc.getDescribeEncryptionMethod(), request, caller, () -> {
            List<StreamInfo> streams = backend.image().streams().values().stream()
                    .filter(stream -> stream.name().compareTo(request.getExclusiveStartStreamName()) > 0)
                    .filter(stream -> !stream.options().encryptionKeyId().isEmpty()
                            || stream.options().encryption().getKeysCount() > 0)
                    .sorted(Comparator.comparing(StreamInfo::name))
                    .toList();
            return DescribeEncryptionResponse.newBuilder()
                    .setKeyService(settings.masterKeys().serviceName())
                    .setEncryptsNewStreams(settings.encryptsNewStreams().getAsBoolean())
                    .addAllStreams(streams.stream()
                            .limit(PAGE_SIZE)
                            .map(EncryptionApi::described)
                            .toList())
                    .setHasMore(streams.size() > PAGE_SIZE)
                    .build();
        });
    }

    @Override
    public void rotateMasterKey(RotateMasterKeyRequest request, StreamObserver<RotateMasterKeyResponse> caller) {
        calls.later(
                EncryptionServiceGrpc.getRotateMasterKeyMethod(),
                request,
                caller,
                it -> settings.masterKeys()
                        .rotate(it.getKeyId().isEmpty() ? MasterKeys.DEFAULT_KEY_ID : it.getKeyId())
                        .thenApply(name -> RotateMasterKeyResponse.newBuilder()
                                .setKey(MasterKey.newBuilder()
                                        .setKeyService(settings.masterKeys().serviceName())
                                        .setName(name))
                                .build()));
    }

    @Override
    public void rewrapStreamKeys(RewrapStreamKeysRequest request, StreamObserver<StreamEncryption> caller) {
        calls.readLater(EncryptionServiceGrpc.getRewrapStreamKeysMethod(), request, caller, it -> {
            backend.image().cluster().require(FeatureLevels.ENCRYPTION, "encryption at rest");
            return keeper.renew(find(it.getStreamName())).thenApply(done -> described(find(it.getStreamName())));
        });
    }

    @Override
    public void setDeliveryEncryption(SetDeliveryEncryptionRequest request, StreamObserver<StreamEncryption> caller) {
        calls.readLater(
                EncryptionServiceGrpc.getSetDeliveryEncryptionMethod(),
                request,
                caller,
                it -> backend.propose(StreamOptionMessages.command(UpdateStreamSettingsRequest.newBuilder()
                                .setStreamName(ownStream(it.getName()))
                                .setEncryptionKeyId(it.getKeyId())
                                .build()))
                        .thenApply(response -> described(((Response.StreamChanged) response).after())));
    }

    private String ownStream(String name) {
        DefinitionState delivery = backend.image()
                .definitions()
                .find(Deliveries.KIND, name)
                .orElseThrow(() ->
                        new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "There is no delivery " + name + "."));
        if (!delivery.getOwnsStream()) {
            throw storesNothing(name, delivery.getStreamName());
        }
        return delivery.getStreamName();
    }

    static MillraceException storesNothing(String delivery, String stream) {
        return new MillraceException(
                ErrorCode.INVALID_ARGUMENT,
                "Delivery " + delivery + " stores no records of its own. Encrypt its source, the stream " + stream
                        + ".");
    }

    /** Also finds a deleted stream by its reserved name, because it must outlive the master key that a rotation retires. */
    private StreamInfo find(String name) {
        return Optional.ofNullable(backend.image().streams().get(name))
                .orElseThrow(
                        () -> new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "There is no stream " + name + "."));
    }

    private static StreamEncryption described(StreamInfo stream) {
        List<DataKeyState> keys = stream.options().encryption().getKeysList();
        return StreamEncryption.newBuilder()
                .setStreamName(stream.name())
                .setKeyId(stream.options().encryptionKeyId())
                .setEncrypted(stream.options().isEncrypted())
                .setDataKeys(keys.size())
                .setNewestKeyMillis(
                        keys.isEmpty() ? 0 : keys.get(keys.size() - 1).getCreatedMillis())
                .addAllMasterKeys(keys.stream()
                        .map(key -> MasterKey.newBuilder()
                                .setKeyService(key.getKeyService())
                                .setName(key.getMasterKey())
                                .setVersion(key.getMasterKeyVersion())
                                .build())
                        .distinct()
                        .toList())
                .build();
    }
}
