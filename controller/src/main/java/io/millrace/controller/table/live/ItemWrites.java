package io.millrace.controller.table.live;

import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.ItemResult;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.coordination.WriteQueue.Rules;
import io.millrace.controller.coordination.WriteQueue.Size;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.WriteItemsCommand;
import io.millrace.proto.storage.v1.WrittenItem;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The writes of lease tables, for a {@link WriteQueue}. Each entry costs work on all servers, so after an entry with
 * several writes, renewals wait for further ones ({@link RenewalPause}); no application waits for a renewal. Other writes,
 * such as checkpoints, take the waiting renewals along. They wait only after an entry with several of their kind, and
 * for a shorter time. Used only on the coordinator's thread.
 */
public final class ItemWrites implements WriteQueue.Kind<List<WrittenItem>, ItemResult> {

    private static final Rules RULES = new Rules(
            "writes to lease tables", new Size(Long.MAX_VALUE, 16L << 20), new Size(Long.MAX_VALUE, 1L << 20), false);

    /** The longest pause for writes other than renewals. */
    private static final Duration MAX_URGENT_PAUSE = Duration.ofMillis(30);

    /** The attributes that a renewal changes. */
    private static final Set<String> RENEWED = Set.of("leaseCounter", "throughputKBps");

    /** How long the length of the pause is cached, because it is computed from all items of all tables. */
    private static final Duration PAUSE_CACHE_TIME = Duration.ofSeconds(1);

    private final CoordinationLog log;
    private final BiConsumer<Duration, Runnable> later;
    private final Pause ofRenewals = new Pause();
    private final Pause ofOthers = new Pause();
    private @Nullable Duration pause;

    /** While it lasts, writes of one kind start no entry. */
    private final class Pause {

        private boolean isOn;

        void begin(Duration time, Runnable resume) {
            if (!isOn) {
                isOn = true;
                later.accept(time, () -> {
                    isOn = false;
                    resume.run();
                });
            }
        }
    }

    /** @param later runs a task on the coordinator's thread after a delay */
    public ItemWrites(CoordinationLog log, BiConsumer<Duration, Runnable> later) {
        this.log = log;
        this.later = later;
    }

    @Override
    public Rules rules() {
        return RULES;
    }

    @Override
    public Size size(List<WrittenItem> write) {
        return new Size(
                write.size(),
                write.stream().mapToLong(WrittenItem::getSerializedSize).sum());
    }

    @Override
    public String owner(List<WrittenItem> write) {
        return write.isEmpty() ? "" : write.getFirst().getTable();
    }

    @Override
    public CoordinationEntry entry(List<List<WrittenItem>> writes) {
        WriteItemsCommand.Builder command = WriteItemsCommand.newBuilder();
        writes.forEach(command::addAllWrites);
        return CoordinationEntry.newBuilder().setWriteItems(command).build();
    }

    @Override
    public List<ItemResult> results(Answer answer) {
        return ((Answer.Written) answer).results();
    }

    @Override
    public boolean isUrgent(List<WrittenItem> write) {
        return !write.stream().allMatch(ItemWrites::isRenewal);
    }

    @Override
    public boolean isPaused(boolean urgent) {
        return urgent ? ofOthers.isOn : ofRenewals.isOn;
    }

    @Override
    public void written(List<List<WrittenItem>> writes, Runnable resume) {
        List<WrittenItem> items = writes.stream().flatMap(List::stream).toList();
        if (items.size() < 2) {
            return;
        }
        Duration time = pause();
        ofRenewals.begin(time, resume);
        if (items.stream().filter(item -> !isRenewal(item)).count() > 1) {
            ofOthers.begin(time.compareTo(MAX_URGENT_PAUSE) < 0 ? time : MAX_URGENT_PAUSE, resume);
        }
    }

    private Duration pause() {
        Duration known = pause;
        if (known == null) {
            known = RenewalPause.of(log.state().tables());
            pause = known;
            later.accept(PAUSE_CACHE_TIME, () -> pause = null);
        }
        return known;
    }

    private static boolean isRenewal(WrittenItem write) {
        return write.hasUpdate()
                && write.getUpdate().getChangesList().stream()
                        .allMatch(change -> RENEWED.contains(change.getAttribute()));
    }
}
