package io.millrace.controller.publish;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.publish.ImageChange.Kind;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends metadata changes to followers on the serial executor. It retains recent changes, limited by the number of
 * changes, of records and of bytes. A follower that is further behind receives a snapshot in parts. However slow a follower is,
 * it costs only one position and a reference to one image.
 */
public final class ImagePublisher {

    static final int RECORDS_PER_PART = 1000;

    /** A part ends with the record that reaches this size. */
    static final int BYTES_PER_PART = 1 << 20;

    /** Less than a message may have. A larger delta is not retained, so followers get a snapshot instead. */
    static final int HISTORY_BYTES = 8 << 20;

    /** This limit also bounds the search for a follower's next delta. */
    private static final int HISTORY_DELTAS = 1000;

    private static final Logger LOG = LoggerFactory.getLogger(ImagePublisher.class);

    private final Executor serial;
    private final int historyRecords;
    private final List<Subscription> subscriptions = new CopyOnWriteArrayList<>();
    private final AtomicBoolean pumpScheduled = new AtomicBoolean();

    private final Object lock = new Object();
    private final Deque<ImageChange> history = new ArrayDeque<>();
    private int recordsInHistory;
    private long bytesInHistory;
    private MetadataImage image = MetadataImage.EMPTY;

    /**
     * Creates a publisher without followers.
     *
     * @param serial runs one task at a time
     * @param historyRecords the maximum number of records retained in deltas
     */
    public ImagePublisher(Executor serial, int historyRecords) {
        this.serial = serial;
        this.historyRecords = historyRecords;
    }

    /** Accepts a change on the apply thread. An empty list of records means that the whole image was replaced. */
    public void imageChanged(List<MetadataRecord> records, MetadataImage newImage) {
        synchronized (lock) {
            if (records.isEmpty()) {
                history.clear();
                recordsInHistory = 0;
                bytesInHistory = 0;
            } else {
                history.addLast(new ImageChange(newImage.version(), Kind.DELTA, records));
                recordsInHistory += records.size();
                bytesInHistory += bytes(records);
                while (recordsInHistory > historyRecords
                        || bytesInHistory > HISTORY_BYTES
                        || history.size() > HISTORY_DELTAS) {
                    List<MetadataRecord> oldest = history.removeFirst().records();
                    recordsInHistory -= oldest.size();
                    bytesInHistory -= bytes(oldest);
                }
            }
            image = newImage;
        }
        schedulePump();
    }

    /**
     * Adds a follower. Thread-safe.
     *
     * @param fromVersion the version that the follower has, or 0 if it has none
     */
    public Subscription follow(ImageFollower follower, long fromVersion) {
        Subscription subscription = new Subscription(follower, fromVersion);
        subscriptions.add(subscription);
        schedulePump();
        return subscription;
    }

    /** Returns the number of followers. Thread-safe. */
    public int followers() {
        return subscriptions.size();
    }

    private void schedulePump() {
        if (pumpScheduled.compareAndSet(false, true)) {
            serial.execute(() -> {
                pumpScheduled.set(false);
                subscriptions.forEach(this::pump);
            });
        }
    }

    private void pump(Subscription subscription) {
        try {
            subscription.pump();
        } catch (RuntimeException e) {
            LOG.debug("A metadata follower disconnected: {}", e.toString());
            subscriptions.remove(subscription);
        }
    }

    /** One follower and its position. */
    public final class Subscription implements AutoCloseable {

        private final ImageFollower follower;
        private long version;
        private Iterator<MetadataRecord> snapshot = Collections.emptyIterator();
        private long snapshotVersion;

        private Subscription(ImageFollower follower, long version) {
            this.follower = follower;
            this.version = version;
        }

        /** Signals that the transport accepts messages again. Thread-safe. */
        public void ready() {
            schedulePump();
        }

        @Override
        public void close() {
            subscriptions.remove(this);
        }

        private void pump() {
            while (follower.isReady()) {
                Optional<ImageChange> next = snapshot.hasNext() ? nextPart() : nextChange();
                if (next.isEmpty()) {
                    return;
                }
                follower.send(next.get());
                if (next.get().kind() != Kind.SNAPSHOT_PART) {
                    version = next.get().version();
                }
            }
        }

        private Optional<ImageChange> nextPart() {
            List<MetadataRecord> records = new ArrayList<>();
            long bytes = 0;
            while (snapshot.hasNext() && records.size() < RECORDS_PER_PART && bytes < BYTES_PER_PART) {
                MetadataRecord next = snapshot.next();
                records.add(next);
                bytes += next.getSerializedSize();
            }
            if (snapshot.hasNext()) {
                return Optional.of(new ImageChange(snapshotVersion, Kind.SNAPSHOT_PART, records));
            }
            // The finished iterator would keep the old image alive.
            snapshot = Collections.emptyIterator();
            return Optional.of(new ImageChange(snapshotVersion, Kind.SNAPSHOT_END, records));
        }

        private Optional<ImageChange> nextChange() {
            MetadataImage whole;
            synchronized (lock) {
                // A follower that is ahead has seen entries that this controller has not applied yet, so it must wait.
                if (image.version() <= version) {
                    return Optional.empty();
                }
                for (ImageChange delta : history) {
                    if (delta.version() == version + 1) {
                        return Optional.of(delta);
                    }
                }
                whole = image;
            }
            snapshot = whole.records();
            snapshotVersion = whole.version();
            return nextPart();
        }
    }

    private static long bytes(List<MetadataRecord> records) {
        return records.stream().mapToLong(MetadataRecord::getSerializedSize).sum();
    }
}
