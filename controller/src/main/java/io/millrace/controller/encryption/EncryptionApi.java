package io.millrace.controller.encryption;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.Response;
import io.millrace.controller.stream.StreamOptionMessages;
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
import java.util.concurrent.CompletableFuture;

/** EncryptionService on a controller. The leader responds, and the others forward the call to it. Handlers do not block. */
public final class EncryptionApi implements BindableService {

    private static final int PAGE_SIZE = 1000;

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final EncryptionSettings settings;
    private final DataKeyKeeper keeper;
    private final EncryptingProposer proposer;

    public EncryptionApi(
            AdminBackend backend,
            AdminCalls calls,
            EncryptionSettings settings,
            DataKeyKeeper keeper,
            EncryptingProposer proposer) {
        this.backend = backend;
        this.calls = calls;
        this.settings = settings;
        this.keeper = keeper;
        this.proposer = proposer;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(EncryptionServiceGrpc.getServiceDescriptor())
                .readLater(EncryptionServiceGrpc.getDescribeEncryptionMethod(), this::describeEncryption)
                .later(EncryptionServiceGrpc.getRotateMasterKeyMethod(), this::rotateMasterKey)
                .readLater(EncryptionServiceGrpc.getRewrapStreamKeysMethod(), this::rewrapStreamKeys)
                .readLater(EncryptionServiceGrpc.getSetDeliveryEncryptionMethod(), this::setDeliveryEncryption)
                .build();
    }

    /** A key on its way may be wrapped by a version that an operator would retire if the status did not list it. */
    private CompletableFuture<DescribeEncryptionResponse> describeEncryption(DescribeEncryptionRequest request) {
        return proposer.whenKeysAreStored().thenApply(stored -> page(request));
    }

    private DescribeEncryptionResponse page(DescribeEncryptionRequest request) {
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
    }

    private CompletableFuture<RotateMasterKeyResponse> rotateMasterKey(RotateMasterKeyRequest request) {
        return settings.masterKeys()
                .rotate(request.getKeyId().isEmpty() ? MasterKeys.DEFAULT_KEY_ID : request.getKeyId())
                .thenApply(name -> RotateMasterKeyResponse.newBuilder()
                        .setKey(MasterKey.newBuilder()
                                .setKeyService(settings.masterKeys().serviceName())
                                .setName(name))
                        .build());
    }

    private CompletableFuture<StreamEncryption> rewrapStreamKeys(RewrapStreamKeysRequest request) {
        return keeper.renew(find(request.getStreamName())).thenApply(done -> described(find(request.getStreamName())));
    }

    private CompletableFuture<StreamEncryption> setDeliveryEncryption(SetDeliveryEncryptionRequest request) {
        return backend.propose(StreamOptionMessages.command(UpdateStreamSettingsRequest.newBuilder()
                        .setStreamName(ownStream(request.getName()))
                        .setEncryptionKeyId(request.getKeyId())
                        .build()))
                .thenApply(response -> described(((Response.StreamChanged) response).after()));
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

    public static MillraceException storesNothing(String delivery, String stream) {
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
