package io.millrace.controller.erasure;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.ErasureLedger.Row;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.erasure.command.ErasureCommands;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.api.v1.ErasureLedgerServiceGrpc;
import io.millrace.proto.api.v1.ImportErasureRequest;
import io.millrace.proto.api.v1.ImportErasureResponse;
import io.millrace.proto.api.v1.ListErasuresRequest;
import io.millrace.proto.api.v1.ListErasuresResponse;
import io.millrace.proto.storage.v1.ErasureCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.RecordErasure;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** ErasureLedgerService on a controller. The leader responds, and the others forward calls to it. Handlers do not block. */
public final class ErasureLedgerApi implements BindableService {
    private static final int PAGE_BYTES = 1 << 20;
    private static final int MAX_SILENT = 5;

    private final AdminBackend backend;
    private final AdminCalls calls;

    public ErasureLedgerApi(AdminBackend backend, AdminCalls calls) {
        this.backend = backend;
        this.calls = calls;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(ErasureLedgerServiceGrpc.getServiceDescriptor())
                .read(ErasureLedgerServiceGrpc.getListErasuresMethod(), request -> list(backend.image(), request))
                .write(
                        ErasureLedgerServiceGrpc.getFollowErasuresMethod(),
                        follower -> ErasureCommands.entry(
                                ErasureCommand.newBuilder().setFollow(follower)))
                .write(
                        ErasureLedgerServiceGrpc.getForgetErasureFollowerMethod(),
                        request -> ErasureCommands.entry(
                                ErasureCommand.newBuilder().setForget(request.getName())))
                .readLater(ErasureLedgerServiceGrpc.getImportErasureMethod(), this::importErasure)
                .build();
    }

    public static ListErasuresResponse list(MetadataImage image, ListErasuresRequest request) {
        ErasureLedger ledger = image.erasures();
        ListErasuresResponse.Builder response = ListErasuresResponse.newBuilder()
                .setClusterId(image.cluster().clusterId())
                .setHasLedger(image.cluster().allows(FeatureLevels.ERASURE_LEDGER));
        Stream<Row> rows;
        if (request.getStreamName().isEmpty()) {
            rows = ledger.all();
            response.addAllFollowers(ledger.followers().values());
            ErasureCommands.lastPlace(image).ifPresent(response::addFollowers);
        } else {
            long uid = uid(image, request.getStreamName());
            rows = ledger.of(uid).stream();
            ledger.followersOf(uid).stream()
                    .filter(follower -> follower.getStreamUid() == uid)
                    .forEach(response::addFollowers);
        }
        List<Row> later = rows.filter(row -> row.number() > request.getAfterNumber())
                .sorted(Comparator.comparingLong(Row::number))
                .toList();
        for (int bytes = 0; bytes < PAGE_BYTES && response.getEntriesCount() < later.size(); ) {
            Row row = later.get(response.getEntriesCount());
            bytes += row.encoded().size();
            response.addEntries(row.entry());
        }
        return response.setMore(response.getEntriesCount() < later.size()).build();
    }

    /** Mirrors repeat the call until the entry is applied, so only a new one enters the log. */
    private CompletableFuture<ImportErasureResponse> importErasure(ImportErasureRequest request) {
        MetadataEntry command = imported(backend.image(), request);
        return known(backend.image(), request)
                .map(CompletableFuture::completedFuture)
                .orElseGet(
                        () -> backend.propose(command).thenApply(done -> ImportErasureResponse.getDefaultInstance()));
    }

    /** Returns the response for an erasure that the stream has already. */
    public static Optional<ImportErasureResponse> known(MetadataImage image, ImportErasureRequest request) {
        return image.erasures().of(request.getStreamUid()).stream()
                .filter(row -> row.id() == request.getErasure().getId())
                .findFirst()
                .map(row -> row.state() == ErasureEntry.State.STATE_APPLIED
                        ? afterApplying(image, row)
                        : ImportErasureResponse.getDefaultInstance());
    }

    private static ImportErasureResponse afterApplying(MetadataImage image, Row row) {
        ImportErasureResponse.Builder response = ImportErasureResponse.newBuilder();
        image.erasures().followersOf(0).stream()
                .filter(place -> place.getApplied() < row.number())
                .forEach(place -> response.addUnsavedPlaces(place.getName()));
        boolean isApplying = false;
        // An erasure that began in this cluster waits for the mirrors itself.
        if (!row.entry().getSourceClusterId().isEmpty()) {
            for (ErasureFollower mirror : image.erasures().followers().values()) {
                long needed = needed(image, row, mirror);
                isApplying |= mirror.getApplied() < needed;
                if (mirror.getReceived() < needed && response.getSilentMirrorsCount() < MAX_SILENT) {
                    response.addSilentMirrors(mirror);
                }
            }
        }
        return response.setApplied(!isApplying || response.getSilentMirrorsCount() > 0)
                .build();
    }

    /**
     * Returns the number that a follower must have applied for an imported entry, or 0. Only the later entries that this one has caused
     * in the copies of its stream count, so that two clusters that follow each other do not wait for each other.
     */
    private static long needed(MetadataImage image, Row imported, ErasureFollower follower) {
        StreamInfo copy = image.stream(follower.getStreamUid()).orElse(null);
        // The follower of a mirror stream is its source, unless that is its successor.
        if (copy == null || (copy.isMirror() && copy.mirror().getSuccessor().isEmpty())) {
            return 0;
        }
        long needed = image.erasures().of(copy.uid()).stream()
                .filter(row -> row.number() > imported.number())
                .filter(row -> row.id() == imported.id() || row.id() == ~imported.id())
                .map(Row::entry)
                .filter(entry -> entry.getSourceClusterId().isEmpty())
                .mapToLong(ErasureEntry::getNeededNumber)
                .max()
                .orElse(0);
        return needed > 0 && hasRecordsOf(image, copy, imported) ? needed : 0;
    }

    private static boolean hasRecordsOf(MetadataImage image, StreamInfo copy, Row imported) {
        String name = imported.erasure().getStreamName();
        return DeletedStreams.publicName(copy).equals(name)
                || CopyOrigins.withAncestors(image, CopyOrigins.stored(copy)).stream()
                        .anyMatch(origin -> CopyOrigins.localUid(origin) == imported.streamUid()
                                || origin.getStreamName().equals(name));
    }

    /** The permission was checked for the name, so the UID must belong to it. */
    public static MetadataEntry imported(MetadataImage image, ImportErasureRequest request) {
        if (uid(image, request.getStreamName()) != request.getStreamUid()) {
            throw CommandRefusals.streamNotFound(request.getStreamName()).exception();
        }
        return ErasureCommands.entry(ErasureCommand.newBuilder()
                .setRecord(RecordErasure.newBuilder()
                        .setImported(true)
                        .setSourceClusterId(request.getSourceClusterId())
                        .setErasure(request.getErasure().toBuilder()
                                .setStreamName(request.getStreamName())
                                .setStreamUid(request.getStreamUid()))));
    }

    private static long uid(MetadataImage image, String name) {
        return image.stream(name)
                .orElseThrow(() -> CommandRefusals.streamNotFound(name).exception())
                .uid();
    }
}
