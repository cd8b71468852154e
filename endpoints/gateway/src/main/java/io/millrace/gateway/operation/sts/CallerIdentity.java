package io.millrace.gateway.operation.sts;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.auth.Callers;
import io.millrace.gateway.model.ServiceModel;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.backend.OfService;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.GetCallerRequest;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** STS' GetCallerIdentity, from which Terraform learns the account in ARNs. As at Amazon, it needs no permission. */
public final class CallerIdentity {

    private static final String NAME = "GetCallerIdentity";

    private final Backend backend;

    public CallerIdentity(Backend backend) {
        this.backend = backend;
    }

    public List<Operation> all() {
        return List.of(new OfService(ServiceModel.sts(), new NamedOperation(NAME, this::identify)));
    }

    /** A form names its operation in the body, and every unknown one of STS comes here. */
    private CompletionStage<ObjectNode> identify(Input input, RequestContext context) {
        if (!input.text("Action").equals(NAME)) {
            throw new AwsException(
                    "InvalidAction",
                    400,
                    "Action '" + input.text("Action") + "' is not supported; the supported STS actions are " + NAME
                            + ", " + Roles.WITH_KEY + " and " + Roles.WITH_TOKEN + ".");
        }
        return backend.call(context, AccessServiceGrpc.getGetCallerMethod(), GetCallerRequest.getDefaultInstance())
                .thenApply(caller -> identity(caller, context.accountId()));
    }

    /** Where signatures are not checked, everybody may do everything, as an account's root user may. */
    private static ObjectNode identity(Caller caller, String account) {
        if (!caller.getAssumedBy().isEmpty()) {
            return NamedOperation.output()
                    .put("UserId", caller.getAccessKeyId() + ":" + caller.getSessionName())
                    .put("Account", account)
                    .put("Arn", RoleOperations.sessionArn(account, caller.getPrincipal(), caller.getSessionName()));
        }
        boolean isKnown = Callers.isKnown(caller);
        return NamedOperation.output()
                .put("UserId", isKnown ? caller.getAccessKeyId() : account)
                .put("Account", account)
                .put("Arn", "arn:aws:iam::" + account + ":" + (isKnown ? caller.getPrincipal() : "root"));
    }
}
