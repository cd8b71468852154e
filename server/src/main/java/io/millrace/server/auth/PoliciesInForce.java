package io.millrace.server.auth;

import io.millrace.access.ClusterPolicies;
import io.millrace.access.QueueResources;
import io.millrace.access.ResourceNames;
import io.millrace.common.error.SafeText;
import io.millrace.common.metadata.AccessRules;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The cluster's policies as this server knows them, compiled anew when they have changed. Thread-safe. */
final class PoliciesInForce extends Collector {

    private static final Logger LOG = LoggerFactory.getLogger(PoliciesInForce.class);

    private final Supplier<MetadataImage> image;
    private final Supplier<ResourceNames> names;
    private volatile @Nullable Compiled latest;

    /** @param streams what the resources' policies were taken from: an image that shares it has the same */
    private record Compiled(
            AccessRules rules,
            Object streams,
            Map<String, String> resources,
            ClusterPolicies own,
            ClusterPolicies all,
            boolean hasAcls) {}

    /** @param names of what the policies of resources are about */
    PoliciesInForce(Supplier<MetadataImage> image, Supplier<ResourceNames> names) {
        this.image = image;
        this.names = names;
    }

    /** Policies of users and groups alone. */
    ClusterPolicies ofIdentities() {
        return current().own();
    }

    /** Those and the policies of streams and consumers. */
    ClusterPolicies all() {
        return current().all();
    }

    /** Returns whether the cluster has ACLs, or a stream keeps those of an origin. */
    boolean hasAcls() {
        return current().hasAcls();
    }

    private static boolean hasAcls(MetadataImage image) {
        return image.access().acls().size() > 0
                || image.index().secured().values().stream()
                        .flatMap(stream -> CopyOrigins.stored(stream).stream())
                        .anyMatch(origin -> origin.getKept().getAclsCount() > 0);
    }

    /** Reading the metric also compiles, so that a stored policy is reported before a caller depends on it. */
    @Override
    public List<MetricFamilySamples> collect() {
        return List.of(new GaugeMetricFamily(
                "millrace_policy_warnings",
                "Problems of stored policies: invalid documents and unsupported condition keys. The log names them.",
                all().warnings().size()));
    }

    @SuppressWarnings("ReferenceEquality") // Every call passes here, and must not compare thousands of streams.
    private Compiled current() {
        MetadataImage now = image.get();
        Compiled known = latest;
        if (known != null && known.rules().equals(now.access()) && known.streams() == now.streams()) {
            return known;
        }
        return compile(now);
    }

    private synchronized Compiled compile(MetadataImage now) {
        Compiled known = latest;
        ResourceNames resourceNames = names.get();
        String account = resourceNames.account();
        Map<String, String> resources = resourcePolicies(now, resourceNames);
        Compiled next;
        if (known != null
                && known.rules().hasSamePolicies(now.access())
                && known.resources().equals(resources)) {
            next = new Compiled(now.access(), now.streams(), resources, known.own(), known.all(), hasAcls(now));
        } else {
            ClusterPolicies own = ClusterPolicies.of(account, now.access(), Map.of());
            ClusterPolicies all = resources.isEmpty() ? own : ClusterPolicies.of(account, now.access(), resources);
            all.warnings()
                    .forEach(warning -> LOG.warn(
                            "{}",
                            new SafeText(warning, "A policy does not work as written; see 'millrace policy list'.")));
            next = new Compiled(now.access(), now.streams(), resources, own, all, hasAcls(now));
        }
        latest = next;
        return next;
    }

    private static Map<String, String> resourcePolicies(MetadataImage now, ResourceNames names) {
        Map<String, String> policies = new HashMap<>();
        for (StreamInfo stream : now.index().secured().values()) {
            if (stream.isDeleted()) {
                continue;
            }
            if (!stream.options().policy().isEmpty()) {
                policies.put(
                        QueueResources.policyTarget(now, stream.name(), names),
                        stream.options().policy());
            }
            stream.consumers().values().stream()
                    .filter(consumer -> !consumer.policy().isEmpty())
                    .forEach(consumer ->
                            policies.put(names.consumer(stream.name(), consumer.name()), consumer.policy()));
        }
        return policies;
    }
}
