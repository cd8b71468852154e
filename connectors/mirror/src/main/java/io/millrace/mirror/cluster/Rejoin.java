package io.millrace.mirror.cluster;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.DivergedStreams;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.DeleteStreamRequest;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.GetResourcePolicyRequest;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.Resource;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Makes the old source a mirror of the cluster that was promoted by force. A stream that has records or shards of its own is
 * deleted and copied again, after those records were saved in another stream. An interrupted run can be repeated. One thread.
 */
public final class Rejoin {

    static final String OWNER = "the rejoin that saved its records";

    private final Mirror mirror;
    private final Site site;
    private final Waits waits;

    /** Creates a rejoin of the mirror's destination, which is the old source. */
    public Rejoin(Mirror mirror) {
        this.mirror = mirror;
        site = mirror.destination;
        waits = new Waits(site.calls(), mirror.context.notices());
    }

    /** Returns the name of the stream for the records that a promoted stream lacks. */
    static String savedName(StreamLayout promoted) {
        return DivergedStreams.prefix(promoted.getStreamName())
                + promoted.getLineage().getPromotions();
    }

    /**
     * Returns the streams that have rejoined, each with the stream of its saved records if it has one.
     *
     * @throws MirrorException if a stream cannot rejoin
     */
    public NavigableMap<String, Optional<String>> run() {
        List<StreamLayout> promoted = new ArrayList<>();
        for (String stream : mirror.source.streams(mirror.settings.streams())) {
            StreamLayout original = mirror.original(stream);
            Optional<StreamLayout> own = site.find(stream);
            // An earlier run may have ended after it had deleted the stream.
            boolean due = own.map(copy -> Histories.areRelated(original, copy) && Histories.isNewer(original, copy))
                    .orElseGet(() -> site.find(savedName(original)).isPresent());
            if (!due) {
                continue;
            }
            // Only the writer is sure to have all records that are not saved.
            if (!original.getOwner().isEmpty()) {
                throw new MirrorException(
                        "The source is not the writer of stream " + stream + ". Give --from the cluster that is.");
            }
            if (own.isPresent() && own.get().getOwner().isEmpty()) {
                waits.demote(site, own.get(), mirror.settings.name(), original.getClusterId());
            }
            promoted.add(original);
        }
        NavigableMap<String, Optional<String>> saved = new TreeMap<>();
        for (StreamLayout original : promoted) {
            String stream = original.getStreamName();
            waits.until(
                    "stream " + stream + " has rejoined, for which its open transactions must end",
                    () -> step(mirror.original(stream)));
            saved.put(stream, site.find(savedName(original)).map(StreamLayout::getStreamName));
        }
        List<String> uncopied = mirror.uncopied();
        if (!uncopied.isEmpty()) {
            mirror.context
                    .notices()
                    .accept("The other cluster has streams that 'millrace mirror run " + mirror.settings.name()
                            + "' has yet to copy: " + String.join(", ", uncopied) + ".");
        }
        return saved;
    }

    /** Returns a step of the mirror once the stream follows its new source. */
    private Optional<StreamCopy.Step> step(StreamLayout original) {
        Optional<StreamLayout> found = site.find(original.getStreamName());
        if (found.isEmpty() || found.get().getLineage().equals(original.getLineage())) {
            return mirror.step(original, found);
        }
        if (!mirror.follows(original, found) || !Histories.isNewer(original, found.get())) {
            throw new MirrorException("Stream " + original.getStreamName()
                    + " was promoted during its rejoin. Rejoin the other cluster instead.");
        }
        return site.state(found.get()).flatMap(own -> {
            if (Histories.canFollow(own, original)) {
                return mirror.step(original, found);
            }
            if (save(own, original)) {
                delete(own.layout(), savedName(original));
            }
            return Optional.empty();
        });
    }

    /** Returns whether all is saved. The records keep their sequence numbers, and neither expire nor are compacted. */
    private boolean save(StreamState own, StreamLayout original) {
        StreamLayout layout = own.layout();
        FollowSourceRequest.Builder request = StreamCopy.request(layout, OWNER)
                .setStreamName(savedName(original))
                .clearNextUid()
                .setLineage(
                        Lineage.newBuilder().setOrigin("saved/" + layout.getClusterId() + "/" + layout.getStreamUid()));
        request.getSettingsBuilder().clearConfigs().setRetentionMillis(TopicInfo.FOREVER.toMillis());
        Map<Integer, Long> starts = new HashMap<>(Histories.sharedEnds(own, original));
        own.states().forEach((shard, state) -> starts.merge(shard, state.getFirstOffset(), Math::max));
        StreamCopy.Route route = new StreamCopy.Route(
                site,
                site,
                starts,
                mirror.settings.followDeletions().test(own.name()),
                Long.MAX_VALUE,
                mirror.context.shards(),
                mirror.context.time(),
                mirror.context.notices());
        try {
            return StreamCopy.step(route, layout, Optional.empty(), request.build())
                    .filter(StreamCopy.Step::isEqual)
                    .isPresent();
        } catch (MirrorException e) {
            throw new MirrorException("The records of stream " + own.name() + " cannot be saved in the copy "
                    + savedName(original) + ". " + e.getMessage());
        }
    }

    private void delete(StreamLayout own, String saved) {
        String stream = own.getStreamName();
        String blocked = "The records that only this cluster had are in " + saved + ", but stream " + stream
                + " cannot be replaced yet. ";
        // The new copy would lack a Deny of the policy.
        if (!site.calls()
                .call(
                        AdminServiceGrpc.getGetResourcePolicyMethod(),
                        GetResourcePolicyRequest.newBuilder()
                                .setResource(Resource.newBuilder().setStreamName(stream))
                                .build())
                .getPolicy()
                .isEmpty()) {
            throw new MirrorException(
                    blocked + "Delete its resource policy, run this command again, and put the policy back.");
        }
        StreamLayout now = site.layout(stream);
        if (now.getStreamUid() != own.getStreamUid() || !now.getOwner().equals(own.getOwner())) {
            return;
        }
        try {
            // A repeated request finds nothing, because the name is free or belongs to the new copy.
            var unused = site.calls()
                    .find(
                            AdminServiceGrpc.getDeleteStreamMethod(),
                            DeleteStreamRequest.newBuilder()
                                    .setStreamName(stream)
                                    .setStreamUid(own.getStreamUid())
                                    .setEnforceConsumerDeletion(true)
                                    .build());
        } catch (MillraceException e) {
            throw e.code() == ErrorCode.RESOURCE_IN_USE ? new MirrorException(blocked + e.getMessage()) : e;
        }
    }
}
