package io.millrace.gateway.operation.sts;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.auth.Loopback;
import io.millrace.common.env.Timers;
import io.millrace.gateway.model.ServiceModel;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.backend.OfService;
import io.millrace.proto.api.v1.Caller;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** STS' AssumeRole and AssumeRoleWithWebIdentity. */
public final class RoleOperations {
    private static final Duration DEFAULT_LIFE = Duration.ofHours(1);
    private static final int MAX_TOKEN_LENGTH = 20_000;
    private static final Pattern ROLE = Pattern.compile("arn:aws:iam::(\\d{12}):(role/[\\w+=,.@-]{1,128})");

    /** Each of these would restrict a session or add a check, so ignoring it would grant more than the caller intends. */
    private static final List<String> UNSUPPORTED = List.of(
            "Policy",
            "PolicyArns",
            "Tags",
            "TransitiveTagKeys",
            "ExternalId",
            "SerialNumber",
            "TokenCode",
            "SourceIdentity",
            "ProvidedContexts",
            "ProviderId");

    private final Roles roles;
    private final Duration maxLife;
    private final Timers timers;

    public RoleOperations(Roles roles, Duration maxLife, Timers timers) {
        this.roles = roles;
        this.maxLife = maxLife;
        this.timers = timers;
    }

    /** @param name {@link Roles#WITH_KEY} or {@link Roles#WITH_TOKEN} */
    public Operation operation(String name) {
        return new OfService(ServiceModel.sts(), new NamedOperation(name, this::assume));
    }

    private CompletionStage<ObjectNode> assume(Input input, RequestContext context) {
        requirePrivate(context.caller());
        for (String member : UNSUPPORTED) {
            JsonNode value = input.tree().path(member);
            if (value.isArray() ? !value.isEmpty() : input.has(member)) {
                throw invalid(member
                        + " is not supported. Leave it out, and give the role only the permissions that it needs.");
            }
        }
        Roles.Request request = new Roles.Request(
                role(input.text("RoleArn"), context.accountId()),
                input.text("RoleSessionName"),
                life(input),
                token(input));
        try {
            return CompletableFuture.completedFuture(
                    output(request, roles.assume(context.caller(), request), context.accountId()));
        } catch (AwsException refused) {
            CompletableFuture<ObjectNode> later = new CompletableFuture<>();
            timers.after(refused.pause(), () -> later.completeExceptionally(refused));
            return later;
        }
    }

    private static void requirePrivate(Caller caller) {
        if (!caller.getSecureTransport()
                && !Loopback.isHost(caller.getSourceIp())
                && !caller.getSourceIp().equals("0:0:0:0:0:0:0:1")) {
            throw new AwsException(
                    "AccessDenied",
                    403,
                    "Credentials are sent to other machines only over HTTPS; use gateway.tls-port.");
        }
    }

    private static String role(String arn, String account) {
        Matcher role = ROLE.matcher(arn);
        if (!role.matches() || !role.group(1).equals(account)) {
            throw invalid("RoleArn '" + arn + "' is not a role of this cluster; write arn:aws:iam::" + account
                    + ":role/NAME.");
        }
        return role.group(2);
    }

    private Duration life(Input input) {
        long seconds = input.number("DurationSeconds", (int) Math.min(DEFAULT_LIFE.toSeconds(), maxLife.toSeconds()));
        if (seconds > maxLife.toSeconds()) {
            throw invalid("DurationSeconds is " + seconds + ", but the limit is " + maxLife.toSeconds()
                    + "; ask for less, or raise security.max-role-session.");
        }
        return Duration.ofSeconds(seconds);
    }

    /** Clients send the contents of a token file with its line end. */
    private static Optional<String> token(Input input) {
        String token = input.text("WebIdentityToken").strip();
        if (token.length() > MAX_TOKEN_LENGTH) {
            throw invalid(
                    "WebIdentityToken has " + token.length() + " characters; the limit is " + MAX_TOKEN_LENGTH + ".");
        }
        return input.has("WebIdentityToken") ? Optional.of(token) : Optional.empty();
    }

    static ObjectNode output(Roles.Request request, Roles.Grant grant, String account) {
        ObjectNode output = NamedOperation.output();
        output.putObject("Credentials")
                .put("AccessKeyId", grant.accessKeyId())
                .put("SecretAccessKey", grant.secret())
                .put("SessionToken", grant.sessionToken())
                .put(
                        "Expiration",
                        grant.expires().truncatedTo(ChronoUnit.SECONDS).toString());
        output.putObject("AssumedRoleUser")
                .put("AssumedRoleId", grant.accessKeyId() + ":" + request.sessionName())
                .put("Arn", sessionArn(account, request.role(), request.sessionName()));
        return output;
    }

    static String sessionArn(String account, String role, String sessionName) {
        return "arn:aws:sts::" + account + ":assumed-" + role + "/" + sessionName;
    }

    static AwsException invalid(String message) {
        return new AwsException("ValidationError", 400, message);
    }
}
