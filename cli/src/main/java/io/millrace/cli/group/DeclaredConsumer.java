package io.millrace.cli.group;

import io.millrace.cli.resource.Declarations;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Ranges;
import io.millrace.cli.resource.Resource;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.AdminClient;
import io.millrace.client.ConsumerDescription;
import io.millrace.common.error.NotFound;
import java.util.Optional;

/** A registered consumer in resource files. */
final class DeclaredConsumer extends Resource {

    private static final int MAX_NAME = 128;

    private final String stream;
    private final String name;

    DeclaredConsumer(String stream, String name) {
        super("Consumer '" + name + "' of stream '" + stream + "'");
        this.stream = stream;
        this.name = name;
    }

    /** Functions, which come later, may read as a consumer. */
    @Override
    public Stage stage() {
        return Stage.QUEUES;
    }

    @Override
    public void check(Declarations files) {
        Ranges.checkName(name, MAX_NAME);
    }

    @Override
    public void compare(Lookups lookups, Differences all) {
        AdminClient admin = lookups.cluster().admin();
        Optional<ConsumerDescription> present = NotFound.asEmpty(() -> admin.describeConsumer(stream, name));
        if (present.isEmpty()) {
            all.needs("register it").applyWith(() -> admin.registerConsumer(stream, name));
        } else if (present.get().status().equals("DELETING")) {
            throw CommandFailure.refused("it is being deregistered; run the files again when it is gone");
        }
    }
}
