package io.millrace.cli.function;

import io.millrace.cli.format.DecodeOptions;
import io.millrace.cli.resource.Declarations;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Ranges;
import io.millrace.cli.resource.Resource;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.FunctionClient;
import io.millrace.client.FunctionDescription;
import io.millrace.client.FunctionDescription.Status;
import io.millrace.client.FunctionSettings;
import io.millrace.client.internal.admin.FunctionMessages;
import io.millrace.common.error.NotFound;
import io.millrace.controller.delivery.FunctionSpecs;
import io.millrace.proto.api.v1.FunctionSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** A function in resource files. Its creation defines all settings, and updates change what they name. */
final class DeclaredFunction extends Resource {

    private static final int MAX_NAME = 64;

    private final String name;
    private final List<UnaryOperator<FunctionSettings.Builder>> updates = new ArrayList<>();
    private Optional<FunctionSettings> creation = Optional.empty();

    DeclaredFunction(String name) {
        super("Function '" + name + "'");
        this.name = name;
    }

    DeclaredFunction create(FunctionSettings settings) {
        creation = Optional.of(settings);
        return this;
    }

    void update(UnaryOperator<FunctionSettings.Builder> change) {
        updates.add(change);
    }

    @Override
    public Stage stage() {
        return Stage.READERS;
    }

    @Override
    public void check(Declarations files) {
        Ranges.checkName(name, MAX_NAME);
        creation.map(this::wanted).ifPresent(DeclaredFunction::checked);
    }

    @Override
    public void compare(Lookups lookups, Differences all) {
        FunctionClient functions = lookups.cluster().functions();
        Optional<FunctionDescription> found = NotFound.asEmpty(() -> functions.describe(name));
        if (found.isEmpty()) {
            FunctionSettings wanted = wanted(creation.orElseThrow(
                    () -> CommandFailure.refused("it does not exist; add a line with `function create`")));
            all.needs("create it").applyWith(() -> functions.create(name, wanted));
            return;
        }
        if (found.get().status() == Status.DELETING) {
            throw CommandFailure.refused("it is being deleted; run the files again when it is gone");
        }
        FunctionSettings present = found.get().settings();
        FunctionSettings wanted = creation.isPresent() ? checked(wanted(present)) : wanted(present);
        if (all.of("--stream", wanted.stream(), present.stream())
                .of("--queue", wanted.queue(), present.queue())
                .of("--consumer", wanted.consumer(), present.consumer())
                .of("--deaggregate", wanted.deaggregate(), present.deaggregate())
                .leave("That is fixed at the creation. Choose another name, or give up its position with "
                        + Differences.command("function", "delete", name) + ".")) {
            return;
        }
        if (!lookups.removesProtections()
                && DecodeOptions.ofDroppedPassword(all, wanted.decoding(), present.decoding())
                        .ofDroppedSecret("--authorization-file", wanted.authorization(), present.authorization())
                        .leave(Lookups.PROTECTED + ".")) {
            return;
        }
        Runnable update = () -> functions.update(
                name, before -> wanted.toBuilder().start(present.start().orElse(null)));
        DecodeOptions.compare(all, wanted.decoding(), present.decoding(), update);
        all.ofUrl("--url", wanted.url(), present.url(), update)
                .ofSecret("--authorization-file", wanted.authorization(), present.authorization(), update)
                .of("--handler", wanted.handler(), present.handler())
                .of("--batch-size", wanted.batchSize(), present.batchSize())
                .of("--batch-window", wanted.batchWindow(), present.batchWindow())
                .of("--timeout-per-call", wanted.timeout(), present.timeout())
                .of("--partial-responses", wanted.partialResponses(), present.partialResponses())
                .of("--filter", wanted.filters(), present.filters())
                .of("--parallelization", wanted.parallelization(), present.parallelization())
                .of("--max-retries", wanted.maxRetries(), present.maxRetries())
                .of("--max-age", wanted.maxAge(), present.maxAge())
                .of("--bisect", wanted.bisect(), present.bisect())
                .of("--on-failure", wanted, present, FunctionOutput::onFailure)
                .of("--tumbling-window", wanted.tumblingWindow(), present.tumblingWindow())
                .of("--max-concurrency", wanted.maxConcurrency(), present.maxConcurrency())
                .applyWith(update);
        all.confirmWith(found.get().status() == Status.FAILED, () -> {
            FunctionDescription now = FunctionCommand.checked(
                    functions,
                    functions.describe(name),
                    Optional.of(waiting(lookups)).filter(it -> waits()));
            if (waits() && !now.statusReason().isEmpty()) {
                throw CommandFailure.refused("it is " + now.status() + ": " + now.statusReason());
            }
        });
    }

    /** @param present counts only if no line creates the function */
    private FunctionSettings wanted(FunctionSettings present) {
        FunctionSettings.Builder wanted = creation.orElse(present).toBuilder();
        for (UnaryOperator<FunctionSettings.Builder> update : updates) {
            wanted = update.apply(wanted);
        }
        return wanted.build();
    }

    /** Applies the servers' checks and defaults. */
    private static FunctionSettings checked(FunctionSettings settings) {
        FunctionSpec spec = FunctionSpecs.checkedAlone(FunctionMessages.spec(settings));
        return FunctionMessages.settings(spec);
    }
}
