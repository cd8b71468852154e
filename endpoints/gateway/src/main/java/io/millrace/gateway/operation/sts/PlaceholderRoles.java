package io.millrace.gateway.operation.sts;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.env.TimeSource;
import io.millrace.gateway.model.ServiceModel;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.backend.OfService;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Lets callers assume any role on a gateway that accepts any credentials. The credentials are constants that no server verifies or
 * accepts as proof, so they grant nothing, and may travel without TLS.
 */
public final class PlaceholderRoles {

    private static final Pattern ROLE =
            Pattern.compile("arn:aws[^:]*:iam::(\\d{12}):role/(?:.*/)?([\\w+=,.@-]{1,128})");
    private static final int DEFAULT_SECONDS = 3600;

    private final TimeSource time;

    public PlaceholderRoles(TimeSource time) {
        this.time = time;
    }

    /** @param name {@link Roles#WITH_KEY} or {@link Roles#WITH_TOKEN} */
    public Operation operation(String name) {
        return new OfService(
                ServiceModel.sts(),
                new NamedOperation(name, (input, context) -> CompletableFuture.completedFuture(assume(input))));
    }

    private ObjectNode assume(Input input) {
        Matcher role = ROLE.matcher(input.text("RoleArn"));
        if (!role.matches()) {
            throw RoleOperations.invalid("RoleArn '" + input.text("RoleArn")
                    + "' is not the ARN of a role; write arn:aws:iam::ACCOUNT:role/NAME.");
        }
        Duration life = Duration.ofSeconds(input.number("DurationSeconds", DEFAULT_SECONDS));
        return RoleOperations.output(
                new Roles.Request("role/" + role.group(2), input.text("RoleSessionName"), life, Optional.empty()),
                new Roles.Grant(
                        "PLACEHOLDERACCESSKEY",
                        "placeholder-secret",
                        "placeholder-token",
                        Instant.ofEpochMilli(time.wallMillis()).plus(life)),
                role.group(1));
    }
}
