package io.millrace.server;

import io.millrace.common.concurrent.Pressures;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.common.encryption.Keyring;
import io.millrace.common.env.ClusterEnvironment;
import io.millrace.common.env.Environment;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.raft.FatalHandler;
import io.prometheus.client.CollectorRegistry;

/**
 * What a server gets from the process it runs in.
 *
 * @param environment the cluster's time, timers, randomness
 * @param metrics where its metrics are registered; one registry per server
 * @param fatal ends the process
 * @param remoteBlocks has the records that are not on the replicas' disks
 * @param passphraseIterations the count with which passphrases are stretched; only tests lower it
 * @param pressures counts how often the resources that clients share were full
 */
public record ServerContext(
        ClusterEnvironment environment,
        CollectorRegistry metrics,
        FatalHandler fatal,
        RemoteBlocks remoteBlocks,
        int passphraseIterations,
        Pressures pressures) {

    /** Creates the context of a server that has not been under pressure yet. */
    public ServerContext(
            ClusterEnvironment environment,
            CollectorRegistry metrics,
            FatalHandler fatal,
            RemoteBlocks remoteBlocks,
            int passphraseIterations) {
        this(environment, metrics, fatal, remoteBlocks, passphraseIterations, new Pressures(environment.time()));
    }

    /** Creates the context of a server whose records are all on its disks. */
    public ServerContext(ClusterEnvironment environment, CollectorRegistry metrics, FatalHandler fatal) {
        this(environment, metrics, fatal, RemoteBlocks.NONE, Keyring.DEFAULT_ITERATIONS);
    }

    /** @param machine the machine's clocks, timers, randomness */
    public ServerContext(Environment machine, CollectorRegistry metrics, FatalHandler fatal) {
        this(ClusterEnvironment.of(machine), metrics, fatal);
    }

    /** Returns a watch for the transfers of one port. */
    public StallWatch newStallWatch() {
        return new StallWatch(environment, pressures);
    }
}
