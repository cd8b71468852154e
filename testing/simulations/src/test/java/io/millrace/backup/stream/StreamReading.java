package io.millrace.backup.stream;

import io.millrace.backup.Backup;
import io.millrace.backup.Narrator;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.file.FileTree;
import io.millrace.proto.api.v1.ListErasuresResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Reads a stream from a backup as its restore does, without a cluster to import into. */
public final class StreamReading {
    private StreamReading() {}

    /** Returns the number of blocks that a restore would import. */
    public static int blocks(Backup backup, String name, Path scratch, Narrator narrator) throws IOException {
        BackedUpStream stream = BackedUpStream.find(backup, name, 0);
        AtomicInteger blocks = new AtomicInteger();
        Map<Integer, Long> ends = new HashMap<>();
        try (BackupGroups groups = new BackupGroups(stream, Files.createDirectories(scratch), narrator);
                TieredObjects objects = new TieredObjects(backup, Optional.empty(), scratch, narrator.environment())) {
            StreamKeys keys = new StreamKeys(stream, () -> {
                throw new AssertionError("The stream is not encrypted.");
            });
            BackupRecords records = new BackupRecords(
                    stream,
                    groups,
                    objects,
                    keys,
                    new StreamErasures(stream, ListErasuresResponse::getDefaultInstance, Envelopes.NONE),
                    BackupRecords.Losses.FAIL,
                    narrator::say);
            for (SourceShard shard : records.shards()) {
                while (ends.getOrDefault(shard.number(), 0L) < shard.end()) {
                    var unused = records.prepare(List.of(shard), it -> ends.getOrDefault(it.number(), 0L));
                    ImportPages pages = new ImportPages(ends.getOrDefault(shard.number(), 0L), shard.first(), page -> {
                        ends.put(shard.number(), page.getToOffset());
                        blocks.addAndGet(page.getBlocksCount());
                    });
                    records.read(shard, pages, bytes -> {});
                }
            }
        } finally {
            FileTree.delete(scratch);
        }
        return blocks.get();
    }
}
