package io.millrace.server.auth;

import io.millrace.access.DeliveryResources;
import io.millrace.access.ResourceNames;
import io.millrace.common.auth.Callers;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.env.TimeSource;
import io.millrace.common.metadata.AccessKeyInfo;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.queue.Queues;
import io.millrace.node.iterator.IteratorTokens;
import io.millrace.node.job.erase.ErasedCopies;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Names that requests do not say, from the metadata. */
final class ClusterLookup implements ResourceNames.Lookup {

    private static final String GONE = "*";

    private final Supplier<MetadataImage> image;
    private final IteratorTokens iterators;

    ClusterLookup(Supplier<MetadataImage> image, TimeSource time) {
        this.image = image;
        iterators = new IteratorTokens(() -> image.get().cluster().tokenKey(), time);
    }

    @Override
    public String streamOf(String shardIterator) {
        return image.get()
                .visibleStream(iterators.read(shardIterator).streamUid())
                .map(StreamInfo::name)
                .orElse(GONE);
    }

    @Override
    public long registeredSeconds(String stream, String consumer) {
        return image.get().stream(stream)
                .flatMap(it -> Optional.ofNullable(it.consumers().get(consumer)))
                .map(it -> it.createdMillis() / 1000)
                .orElse(0L);
    }

    @Override
    public String deliveryId(String name) {
        return delivery(name).map(DefinitionState::getId).orElse(GONE);
    }

    @Override
    public boolean isDeliveryStream(String name) {
        return delivery(name).filter(Deliveries::isDeliveryStream).isPresent();
    }

    @Override
    public Optional<String> sourceOf(String delivery) {
        return delivery(delivery).filter(it -> !it.getOwnsStream()).map(DefinitionState::getStreamName);
    }

    @Override
    public boolean isOwnedByDelivery(String stream) {
        return DeliveryResources.ownerOfStream(image.get(), stream).isPresent();
    }

    @Override
    public String ownerOfKey(String accessKeyId) {
        return Callers.ofUser(
                image.get().accessKey(accessKeyId).map(AccessKeyInfo::user).orElse(GONE));
    }

    @Override
    public List<String> streamsOfUsers() {
        MetadataImage now = image.get();
        return now.visibleStreams().keySet().stream()
                .filter(stream -> !Queues.isOwnStream(now, stream))
                .toList();
    }

    @Override
    public List<ResourceNames.Namesake> namesakes(String name) {
        return named(image.get(), name).stream().map(ClusterLookup::namesake).toList();
    }

    @Override
    public List<Map.Entry<String, ResourceNames.Namesake>> copies(String name) {
        MetadataImage now = image.get();
        return new ErasedCopies(now, now.cluster(), name, named(now, name))
                .streams().stream()
                        // No policy can name the stream of a standalone queue.
                        .filter(copy -> !Queues.isOwnStream(now, copy.name()))
                        .map(copy -> Map.entry(DeletedStreams.publicName(copy), namesake(copy)))
                        .toList();
    }

    private static List<StreamInfo> named(MetadataImage image, String name) {
        return Stream.concat(DeletedStreams.named(image, name).stream(), image.stream(name).stream())
                .toList();
    }

    private static ResourceNames.Namesake namesake(StreamInfo stream) {
        return new ResourceNames.Namesake(stream.uid(), stream.isDeleted(), stream.tags());
    }

    @Override
    public Definitions definitions() {
        return image.get().definitions();
    }

    private Optional<DefinitionState> delivery(String name) {
        return image.get().definitions().find(Deliveries.KIND, name);
    }
}
