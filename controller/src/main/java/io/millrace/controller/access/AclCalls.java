package io.millrace.controller.access;

import io.millrace.access.acl.AclValidation;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.Acls;
import io.millrace.controller.access.command.AclCommands;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.command.Response;
import io.millrace.proto.api.v1.Acl;
import io.millrace.proto.api.v1.AclList;
import io.millrace.proto.api.v1.CreateAclsRequest;
import io.millrace.proto.api.v1.CreateAclsResponse;
import io.millrace.proto.api.v1.DeleteAclsRequest;
import io.millrace.proto.api.v1.DeleteAclsResponse;
import io.millrace.proto.api.v1.DescribeAclsRequest;
import io.millrace.proto.storage.v1.AclState;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The ACL methods of AccessService. Handlers do not block. */
final class AclCalls {

    private static final int MAX_FILTER_BYTES = 2 << 20;

    private final AdminBackend backend;

    AclCalls(AdminBackend backend) {
        this.backend = backend;
    }

    CompletableFuture<CreateAclsResponse> create(CreateAclsRequest request) {
        checkCount(request.getAclsCount(), "ACLs");
        List<AclState> valid = new ArrayList<>();
        CreateAclsResponse.Builder response = CreateAclsResponse.newBuilder();
        for (int i = 0; i < request.getAclsCount(); i++) {
            try {
                valid.add(AclValidation.check(request.getAcls(i)));
            } catch (MillraceException invalid) {
                if (!request.getSkipInvalid()) {
                    throw invalid;
                }
                response.putErrors(i, String.valueOf(invalid.getMessage()));
            }
        }
        return valid.isEmpty()
                ? CompletableFuture.completedFuture(response.build())
                : backend.propose(AclCommands.create(valid)).thenApply(done -> response.build());
    }

    AclList describe(DescribeAclsRequest request) {
        return list(backend.image().access().acls().select(request.getFilter()));
    }

    MetadataEntry delete(DeleteAclsRequest request) {
        checkCount(request.getFiltersCount(), "filters");
        if (request.getSerializedSize() > MAX_FILTER_BYTES) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The filters have " + request.getSerializedSize() + " bytes, but the limit is " + MAX_FILTER_BYTES
                            + ". Use shorter names, or send fewer filters at a time.");
        }
        return AclCommands.delete(request.getFiltersList());
    }

    static DeleteAclsResponse deleted(Response response) {
        return DeleteAclsResponse.newBuilder()
                .addAllDeleted(((Response.AclsDeleted) response)
                        .byFilter().stream().map(AclCalls::list).toList())
                .build();
    }

    private static AclList list(List<Acl> acls) {
        return AclList.newBuilder().addAllAcls(acls).build();
    }

    private static void checkCount(int count, String what) {
        if (count > Acls.MAX_PER_CALL) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The call has " + count + " " + what + "; send at most " + Acls.MAX_PER_CALL + " at a time.");
        }
    }
}
