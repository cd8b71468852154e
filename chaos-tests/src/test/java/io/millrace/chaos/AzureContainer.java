package io.millrace.chaos;

import io.millrace.objectstore.AzureAccount;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.Place;
import io.millrace.objectstore.StoreConnection;
import io.millrace.testkit.Azurite;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** A container in Azurite, which servers reach through a link that can freeze. */
final class AzureContainer implements AutoCloseable {

    private final String name;
    private final Azurite azurite;
    private final FaultProxy link;
    private final StoreConnection connection;

    AzureContainer(Path directory, String name) throws IOException {
        this.name = name;
        azurite = Azurite.start(directory, name);
        link = new FaultProxy(azurite.authority());
        connection = ((AzureAccount) Place.parse(azurite.place(name)).target()).connect();
    }

    /** Returns the value for {@code tier.place} or {@code delivery.places}. */
    String place() {
        return azurite.place(name, link.endpoint());
    }

    /** Returns the container without that link. */
    ObjectStore objects() {
        return connection.bucket(name, problem -> "");
    }

    FaultProxy link() {
        return link;
    }

    void freeze() {
        link.delay(Duration.ofMinutes(10).toNanos());
    }

    void thaw() {
        link.delay(0);
        link.reset();
    }

    @Override
    public void close() throws IOException {
        connection.close();
        link.close();
        azurite.close();
    }
}
