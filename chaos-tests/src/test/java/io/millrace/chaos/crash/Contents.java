package io.millrace.chaos.crash;

import io.millrace.chaos.crash.Operation.Call;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Computes the bytes of one file after a {@link Crash}. Unsynced writes are cut at page boundaries, and a prefix of these
 * pieces decides the file's size. If pages are written in any order, each keeps only a prefix of its own pieces, and the
 * rest of it is as before, or zero.
 */
final class Contents {
    static final int PAGE = 4096;

    private byte[] bytes;
    private int size;

    /** A truncation, or the part of a write between two positions of the file. */
    private record Piece(Operation operation, int from, int to) {}

    private Contents(byte[] before) {
        bytes = before.clone();
        size = before.length;
    }

    /** @param operations the writes, truncations and syncs of the file */
    static byte[] after(Crash crash, byte[] before, List<Operation> operations, Random random) {
        int synced = operations.stream().map(Operation::type).toList().lastIndexOf(Call.SYNC) + 1;
        Contents contents = new Contents(before);
        pieces(operations.subList(0, synced)).forEach(contents::apply);

        List<Piece> unsynced = pieces(operations.subList(synced, operations.size()));
        List<Piece> begun = unsynced.subList(0, crash.prefix(unsynced.size(), random));
        Map<Integer, Integer> piecesOfPage = new HashMap<>();
        begun.stream()
                .filter(piece -> piece.operation().type() == Call.WRITE)
                .forEach(piece -> piecesOfPage.merge(piece.from() / PAGE, 1, Integer::sum));
        if (crash == Crash.PAGES) {
            piecesOfPage.replaceAll((page, count) -> crash.prefix(count, random));
        }
        for (Piece piece : begun) {
            if (piece.operation().type() == Call.TRUNCATE
                    || piecesOfPage.merge(piece.from() / PAGE, -1, Integer::sum) >= 0) {
                contents.apply(piece);
            } else {
                contents.resize(Math.max(contents.size, piece.to()));
            }
        }
        return Arrays.copyOf(contents.bytes, contents.size);
    }

    private static List<Piece> pieces(List<Operation> operations) {
        List<Piece> pieces = new ArrayList<>();
        for (Operation operation : operations) {
            if (operation.type() == Call.TRUNCATE) {
                pieces.add(new Piece(operation, operation.offset(), operation.offset()));
            }
            int end = operation.offset() + operation.data().length;
            for (int from = operation.offset(); from < end; from = (from / PAGE + 1) * PAGE) {
                pieces.add(new Piece(operation, from, Math.min(end, (from / PAGE + 1) * PAGE)));
            }
        }
        return pieces;
    }

    private void apply(Piece piece) {
        Operation operation = piece.operation();
        resize(operation.type() == Call.TRUNCATE ? piece.to() : Math.max(size, piece.to()));
        System.arraycopy(
                operation.data(), piece.from() - operation.offset(), bytes, piece.from(), piece.to() - piece.from());
    }

    private void resize(int newSize) {
        if (newSize > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(newSize, 2 * bytes.length));
        } else if (newSize < size) {
            Arrays.fill(bytes, newSize, size, (byte) 0);
        }
        size = newSize;
    }
}
