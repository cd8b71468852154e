package io.millrace.client.internal.read;

import io.millrace.client.internal.map.MapShard;
import io.millrace.client.internal.map.ShardMap;
import io.millrace.client.internal.map.ShardMapFollower;
import io.millrace.client.internal.net.ClientChannels;
import io.millrace.client.internal.net.RetryPolicy;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.Blame;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.Retry;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the replica that a source reads from, and decides what to do when that fails. It prefers the replica in the
 * client's zone, then the leader, which knows commits first, and tries one that served corrupt bytes or is stale last.
 * Guarded by its source.
 */
final class Route {

    private static final Logger LOG = LoggerFactory.getLogger(Route.class);
    private static final int WARN_AFTER = 8;

    /** After this many failures in a row, the zone is ignored for a while: its replica may lack a key that the leader has. */
    private static final int LEAVE_ZONE_AFTER = 3;

    private static final Duration ZONE_PAUSE = Duration.ofSeconds(30);

    /** What a source does after a failure. */
    enum Next {
        /** Try again after the wait. */
        RETRY,
        /** The shard is gone: its retention is over. */
        SHARD_GONE,
        /** Tell the caller. */
        FAIL
    }

    private final int shardNumber;
    private final long streamUid;
    private final ShardMapFollower maps;
    private final ClientChannels channels;
    private final RandomSource random;
    private final TimeSource time;
    private final Consumer<MillraceException> onLastingFailure;
    private final StaleReplicas stale;
    private final Set<String> damaged = new HashSet<>();
    private String endpoint = "";
    private long zoneAgainNanos;
    private int failures;
    private int damages;
    private boolean served;
    private Duration retryAfter = Duration.ZERO;

    Route(
            int shardNumber,
            ShardMapFollower maps,
            ClientChannels channels,
            Environment environment,
            Consumer<MillraceException> onLastingFailure) {
        this.onLastingFailure = onLastingFailure;
        this.shardNumber = shardNumber;
        this.streamUid = maps.current().map(ShardMap::streamUid).orElse(0L);
        this.maps = maps;
        this.channels = channels;
        this.random = environment.random("reader");
        time = environment.time();
        stale = new StaleReplicas(time);
        zoneAgainNanos = time.monotonicNanos();
    }

    /** The server for the next call. */
    String choose() {
        List<String> replicas = shard().map(MapShard::endpoints).orElse(List.of());
        List<String> sound =
                replicas.stream().filter(replica -> !damaged.contains(replica)).toList();
        if (sound.isEmpty()) {
            damaged.clear(); // all of them: perhaps one has repaired its copy
            sound = replicas;
        }
        Optional<String> near = inZone();
        if (near.isPresent()) {
            endpoint = near.get();
        } else {
            endpoint = sound.isEmpty()
                    ? channels.any()
                    : channels.choose(sound.stream()
                            .sorted(Comparator.comparing(stale::contains))
                            .toList());
        }
        return endpoint;
    }

    /** Returns whether the preferred server is another one than that of the last call, and nothing speaks against it. */
    boolean prefersAnother() {
        if (stale.contains(endpoint)) {
            return shard().filter(shard -> shard.endpoints().stream().anyMatch(this::isUsable))
                    .isPresent();
        }
        return inZone().or(() -> shard().map(MapShard::leader).filter(this::isUsable))
                .filter(preferred -> !preferred.equals(endpoint))
                .isPresent();
    }

    private Optional<String> inZone() {
        if (time.monotonicNanos() - zoneAgainNanos < 0) {
            return Optional.empty();
        }
        return shard().flatMap(shard -> shard.replicas().stream()
                .filter(replica -> channels.isInZone(replica) && isUsable(replica))
                .findFirst());
    }

    private boolean isUsable(String replica) {
        return !replica.isEmpty() && !damaged.contains(replica) && !stale.contains(replica) && channels.isGood(replica);
    }

    private Optional<MapShard> shard() {
        return maps.current().flatMap(map -> map.byNumber(shardNumber));
    }

    /** The server is well, which does not mean that the shard can be read there. */
    void answered() {
        channels.answered(endpoint);
    }

    /**
     * Notes a page or an event.
     *
     * @param progress whether it has records or gaps, or says that the reader has caught up
     */
    void succeeded(boolean progress) {
        answered();
        failures = 0;
        served = true;
        if (progress) {
            stale.progress(endpoint);
        } else {
            noProgress();
        }
    }

    private void noProgress() {
        if (stale.noProgress(endpoint)) {
            LOG.warn(
                    "{} neither sends records of shard {} nor confirms its end; other replicas are preferred",
                    endpoint,
                    shardNumber);
            maps.leave(endpoint);
        }
    }

    /** Sound bytes came: damage met before is behind. */
    void sound() {
        damages = 0;
    }

    /** What to do after a failed call. */
    Next failed(MillraceException failure) {
        failures++;
        retryAfter = failure.retryAfter();
        if (failures >= WARN_AFTER) {
            onLastingFailure.accept(failure);
        }

        switch (failure.code()) {
            case CORRUPT -> {
                LOG.warn(
                        "Received corrupt data of shard {} from {}; reading it from another replica",
                        shardNumber,
                        endpoint);
                damaged.add(endpoint);
                damages++;
                int replicas = shard().map(s -> s.endpoints().size()).orElse(1);
                return damages > 3 * replicas ? Next.FAIL : Next.RETRY;
            }
            case RESOURCE_NOT_FOUND -> {
                return notFound();
            }
            case EXPIRED_ITERATOR -> {
                return Next.RETRY;
            }
            case INVALID_ARGUMENT -> {
                return served ? positionRefused() : Next.FAIL;
            }
            case NO_LEADER, NOT_LEADER -> noProgress();
            case UNAVAILABLE, TIMEOUT -> {
                channels.failed(endpoint);
                leaveZone();
                maps.recheck();
            }
            default -> {
                if (failure.code().retry() == Retry.NEVER) {
                    boolean leaderMayServe = failure.code().blame() == Blame.SERVICE
                            && inZone().filter(endpoint::equals).isPresent();
                    leaveZone();
                    return leaderMayServe ? Next.RETRY : Next.FAIL;
                }
            }
        }
        if (failures >= LEAVE_ZONE_AFTER && failure.code() != ErrorCode.THROUGHPUT_EXCEEDED) {
            leaveZone();
        }
        if (failures == WARN_AFTER) {
            LOG.warn("Cannot read shard {}, still trying: {}", shardNumber, failure.getMessage());
        }
        return Next.RETRY;
    }

    private void leaveZone() {
        if (channels.isInZone(endpoint)) {
            zoneAgainNanos = time.monotonicNanos() + ZONE_PAUSE.toNanos();
        }
    }

    /** The server itself has named the position: it is wrong only in another stream of that name, of which the map will tell. */
    private Next positionRefused() {
        maps.recheck();
        return streamGone().isPresent() || failures >= WARN_AFTER ? Next.FAIL : Next.RETRY;
    }

    /** What the caller is told when a failure ends the source: that the stream is gone explains every other failure. */
    MillraceException reason(MillraceException failure) {
        return streamGone().orElse(failure);
    }

    private Optional<MillraceException> streamGone() {
        return streamUid == 0 ? maps.gone() : maps.gone(streamUid);
    }

    private Next notFound() {
        if (streamGone().isPresent()) {
            return Next.FAIL;
        }
        maps.recheck();
        // A child that its parent's end has named may be younger than the map, and than what the asked server knows.
        boolean younger =
                maps.current().map(map -> map.highestNumber() < shardNumber).orElse(true);
        return younger || shard().isPresent() || failures < WARN_AFTER ? Next.RETRY : Next.SHARD_GONE;
    }

    /** How long to wait before the retry. */
    Duration pause(ErrorCode after) {
        boolean atOnce = after == ErrorCode.CORRUPT || failures <= 1;
        return atOnce && retryAfter.isZero()
                ? Duration.ZERO
                : RetryPolicy.DEFAULT.next(Math.max(1, failures), retryAfter, random);
    }
}
