package io.millrace.controller.access;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.metadata.AccessKeyInfo;
import io.millrace.common.metadata.AccountInfo;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Response;
import io.millrace.proto.api.v1.AccessKey;
import io.millrace.proto.api.v1.Account;
import io.millrace.proto.api.v1.AccountServiceGrpc;
import io.millrace.proto.api.v1.CommitmentStatus;
import io.millrace.proto.api.v1.CreateAccessKeyRequest;
import io.millrace.proto.api.v1.CreateAccessKeyResponse;
import io.millrace.proto.api.v1.ListAccessKeysResponse;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.Base64;
import java.util.function.Supplier;

/** AccountService on a controller. The leader answers; the others pass the call on to it. Handlers do not block. */
public final class AccountApi implements BindableService {

    /** Ids begin with it, so that a key that turns up somewhere tells where it belongs. */
    private static final String ID_PREFIX = "MRAK";

    private static final String ID_LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    private static final int ID_LENGTH = 20;
    private static final int SECRET_BYTES = 30;

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final TimeSource time;
    private final RandomSource random;
    private final Supplier<SealingKeys> sealing;

    /** @param sealing keys that seal the secrets of access keys, as set now */
    public AccountApi(AdminBackend backend, AdminCalls calls, Environment env, Supplier<SealingKeys> sealing) {
        this.sealing = sealing;
        this.backend = backend;
        this.calls = calls;
        this.time = env.time();
        this.random = env.random("access-keys");
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(AccountServiceGrpc.getServiceDescriptor())
                .write(AccountServiceGrpc.getCreateAccessKeyMethod(), this::draw, this::created)
                .read(AccountServiceGrpc.getListAccessKeysMethod(), request -> list())
                .write(
                        AccountServiceGrpc.getDeleteAccessKeyMethod(),
                        request -> MetadataCommands.deleteAccessKey(request.getId()))
                .read(
                        AccountServiceGrpc.getDescribeAccountMethod(),
                        request -> account(backend.image().account()))
                .write(
                        AccountServiceGrpc.getUpdateAccountMethod(),
                        request -> MetadataCommands.updateAccount(request.getCommitted()),
                        response -> account(((Response.AccountChanged) response).account()))
                .build();
    }

    private MetadataEntry draw(CreateAccessKeyRequest request) {
        StringBuilder id = new StringBuilder(ID_PREFIX);
        byte[] letters = new byte[ID_LENGTH - ID_PREFIX.length()];
        random.nextBytes(letters);
        for (byte letter : letters) {
            id.append(ID_LETTERS.charAt(letter & 31));
        }
        byte[] secret = new byte[SECRET_BYTES];
        random.nextBytes(secret);
        return MetadataCommands.createAccessKey(
                id.toString(),
                stored(id.toString(), Base64.getEncoder().encodeToString(secret)),
                request.getUser(),
                request.getDescription());
    }

    private StoredSecret stored(String id, String secret) {
        return sealing.get().seal(id, secret, random);
    }

    /** The only answer with the secret. */
    private CreateAccessKeyResponse created(Response response) {
        AccessKeyInfo key = ((Response.AccessKeyCreated) response).key();
        return CreateAccessKeyResponse.newBuilder()
                .setKey(shown(key))
                .setSecret(sealing.get()
                        .open(key.id(), key.secret())
                        .orElseThrow(() -> new IllegalStateException("the sealing keys were changed concurrently")))
                .build();
    }

    private ListAccessKeysResponse list() {
        ListAccessKeysResponse.Builder keys = ListAccessKeysResponse.newBuilder();
        backend.image().accessKeys().values().forEach(key -> keys.addKeys(shown(key)));
        return keys.build();
    }

    private static AccessKey shown(AccessKeyInfo key) {
        return AccessKey.newBuilder()
                .setId(key.id())
                .setDescription(key.description())
                .setUser(key.user())
                .setCreatedMillis(key.createdMillis())
                .build();
    }

    private Account account(AccountInfo account) {
        return Account.newBuilder()
                .setStatus(status(account))
                .setStartedMillis(account.startedMillis())
                .setEndedMillis(account.endedMillis())
                .setEarliestEndMillis(account.earliestEndMillis())
                .build();
    }

    private CommitmentStatus status(AccountInfo account) {
        if (account.committed()) {
            return CommitmentStatus.COMMITMENT_ENABLED;
        }
        return account.isCommitted(time.wallMillis())
                ? CommitmentStatus.COMMITMENT_ENDING
                : CommitmentStatus.COMMITMENT_DISABLED;
    }
}
