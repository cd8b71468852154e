package io.millrace.delivery.shard;

import io.millrace.common.env.Environment;
import io.millrace.delivery.function.FunctionCalls;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.objectstore.ObjectStore;
import io.millrace.workers.http.EndpointCalls;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * The collaborators that all shards of a delivery, or a retry of its errors, share.
 *
 * @param target defines what is done with records
 * @param sinks returns the sink of a bucket
 * @param endpoints sends the requests of remote destinations
 * @param functions calls the functions that transform records
 * @param memory the budget of the server
 * @param environment time, timers and randomness
 * @param writers runs the tasks that wait for stores and endpoints
 * @param series the metrics of the delivery
 * @param overlap the records that may have been delivered before a restore
 * @param loads has the ranges that wait for a warehouse
 * @param safeguards seals what is staged, and knows what is erased
 */
public record DeliveryParts(
        Target target,
        Function<String, ObjectStore> sinks,
        EndpointCalls endpoints,
        FunctionCalls functions,
        DeliveryMemory memory,
        Environment environment,
        Executor writers,
        DeliveryMetrics.Series series,
        Overlap overlap,
        LoadQueue loads,
        Safeguards safeguards) {

    DeliveryParts with(Overlap other) {
        return new DeliveryParts(
                target, sinks, endpoints, functions, memory, environment, writers, series, other, loads, safeguards);
    }

    /** Returns the store of the bucket to which the delivery now writes its objects and errors. */
    public ObjectStore store() {
        return sinks.apply(target.route().bucket());
    }
}
