package io.millrace.cli.function;

import io.millrace.cli.format.DecodeOptions;
import io.millrace.cli.option.Differences;
import io.millrace.client.FunctionSettings;

/** Compares the options of {@code function create} with a function that exists. Servers do not reveal secrets. */
final class FunctionDifferences {

    private FunctionDifferences() {}

    static Differences of(Differences all, FunctionSettings wanted, FunctionSettings present) {
        DecodeOptions.compare(all, wanted.decoding(), present.decoding());
        return all.ignoring("--from")
                .of("--stream", wanted.stream(), present.stream())
                .of("--queue", wanted.queue(), present.queue())
                .of("--consumer", wanted.consumer(), present.consumer())
                .of("--deaggregate", wanted.deaggregate(), present.deaggregate())
                .ofHidden("--url", wanted.url(), present.url())
                .of("--handler", wanted.handler(), present.handler())
                .of("--batch-size", wanted.batchSize(), present.batchSize())
                .of("--batch-window", wanted.batchWindow(), present.batchWindow())
                .of("--timeout-per-call", wanted.timeout(), present.timeout())
                .of("--partial-responses", wanted.partialResponses(), present.partialResponses())
                .of("--filter", wanted.filters(), present.filters())
                .of("--parallelization", wanted.parallelization(), present.parallelization())
                .of("--max-retries", wanted.maxRetries(), present.maxRetries())
                .of("--max-age", wanted.maxAge(), present.maxAge())
                .of("--bisect", wanted.bisect(), present.bisect())
                .of("--on-failure", wanted, present, FunctionOutput::onFailure)
                .of("--tumbling-window", wanted.tumblingWindow(), present.tumblingWindow())
                .of("--max-concurrency", wanted.maxConcurrency(), present.maxConcurrency());
    }
}
