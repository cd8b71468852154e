package io.millrace.client.internal.group;

import io.millrace.client.internal.lease.Position;
import io.millrace.client.internal.read.ShardFeed;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The pieces that a shard has received and not decoded yet, and the memory that it holds in all. Decoded records count
 * with their decoded size. A piece that would exceed the shard's share is decoded only when the shard has no other
 * records, and only with a reservation of {@link DecodingMemory}. Guarded by its shard.
 */
final class ShardIntake {

    /** However many shards a worker has, each may decode this much without a reservation. */
    private static final long MIN_DECODED_BYTES = 128 * 1024;

    private final ReadAheadBudget budget;
    private final Deque<ShardFeed.Piece> pieces = new ArrayDeque<>();
    private Optional<Position> distributed;
    private @Nullable ShardFeed feed;
    private DecodingMemory.@Nullable Reservation reservation;
    /** Whether the reservation's piece has been taken for decoding. */
    private boolean reservationInUse;

    /** The arrival time of the piece that has been taken, until its records are in the lanes. */
    private OptionalLong takenArrival = OptionalLong.empty();

    private long heldBytes;
    private long decodedBytes;
    private boolean starved;
    private boolean ended;
    private boolean cut;

    ShardIntake(ReadAheadBudget budget, Optional<Position> checkpoint) {
        this.budget = budget;
        this.distributed = checkpoint;
    }

    Optional<ShardFeed> feed() {
        return Optional.ofNullable(feed);
    }

    void feed(ShardFeed next) {
        feed = next;
    }

    void add(ShardFeed.Piece piece) {
        heldBytes += piece.bytes();
        pieces.addLast(piece);
    }

    /**
     * Returns whether there is a piece, and memory to decode it.
     *
     * @param wake runs on any thread when memory of other shards has become free
     */
    boolean mayDecode(Runnable wake) {
        ShardFeed.Piece piece = pieces.peekFirst();
        if (piece == null || reservationInUse) {
            return false;
        }
        if (reservation == null) {
            long decoded = piece.uncompressedBytes() + (long) piece.maxRecords() * LaneRecord.OVERHEAD_BYTES;
            boolean expands = decoded > 2L * piece.bytes();
            if (!expands || decodedBytes + decoded <= Math.max(MIN_DECODED_BYTES, budget.share())) {
                return true;
            }
            if (decodedBytes > 0) {
                return false;
            }
            // While the records are copied, the decompressed block exists too.
            reservation = budget.reserve(decoded + piece.uncompressedBytes(), wake);
        }
        return reservation.isGranted();
    }

    boolean isWaitingForMemory() {
        return reservation != null && !reservation.isGranted();
    }

    /** Takes the piece for which {@link #mayDecode} has returned true, unless it was dropped since. */
    ShardFeed.@Nullable Piece next() {
        reservationInUse = reservation != null;
        takenArrival = oldestArrival();
        return pieces.pollFirst();
    }

    /** Replaces the size of a piece with that of its records. Returns the feed if it may go on now. */
    Optional<ShardFeed> decoded(ShardFeed.Piece piece, long bytes) {
        takenArrival = OptionalLong.empty();
        heldBytes += bytes - piece.bytes();
        decodedBytes += bytes;
        if (reservation != null) {
            reservation.resize(bytes);
        }
        return free(0);
    }

    /** Returns the reservation, because the shard's records are processed or dropped. */
    void releaseMemory() {
        if (reservation != null) {
            reservation.release();
            reservation = null;
            reservationInUse = false;
        }
    }

    private void dropPieces() {
        pieces.forEach(piece -> heldBytes -= piece.bytes());
        pieces.clear();
        if (!reservationInUse) {
            releaseMemory();
        }
    }

    /** Everything up to here is taken apart. */
    void distributed(Position position) {
        distributed = Optional.of(position);
    }

    /** Where a new feed begins; pieces that wait will come again. */
    Optional<Position> restart() {
        dropPieces();
        return distributed;
    }

    boolean hasRoom() {
        starved = heldBytes > 0 && heldBytes >= budget.share();
        return !starved;
    }

    /** Notes that decoded records are processed. Returns the feed if it was refused room and may go on now. */
    Optional<ShardFeed> free(long bytes) {
        heldBytes -= bytes;
        decodedBytes -= bytes;
        if (reservationInUse && decodedBytes == 0) {
            releaseMemory();
        }
        boolean room = heldBytes <= 0 || heldBytes < budget.share();
        if (!starved || !room) {
            return Optional.empty();
        }
        starved = false;
        return feed();
    }

    /** Returns the arrival time of the first record that is not in the lanes yet. */
    OptionalLong oldestArrival() {
        return takenArrival.isPresent() || pieces.isEmpty()
                ? takenArrival
                : OptionalLong.of(pieces.getFirst().arrivalMillis());
    }

    long heldBytes() {
        return heldBytes;
    }

    void end() {
        ended = true;
    }

    boolean hasEnded() {
        return ended;
    }

    /** What was received and not taken apart is left out. */
    void cutOff() {
        cut |= !ended || !pieces.isEmpty();
        dropPieces();
    }

    /** Something was left out, so whatever was processed is not the whole shard. */
    void cut() {
        cut = true;
    }

    /** All of the shard was received and taken apart. */
    boolean isWhole() {
        return ended && !cut && pieces.isEmpty();
    }
}
