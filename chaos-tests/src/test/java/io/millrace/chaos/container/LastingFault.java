package io.millrace.chaos.container;

import java.util.List;
import java.util.Set;

/** Faults of one server or link, and pairs of faults that leave a majority. The victim is a server that leads. */
enum LastingFault {
    /** The other servers get nothing from the victim, and no sign of that. Clients still reach it. */
    CUT_OFF {
        @Override
        void inflict(LastingRun run, ProcessServer victim) {
            run.cut((from, to) -> from.equals(victim) || to.equals(victim), victim);
        }
    },
    /** The victim and one other leader, if there is one, do not reach each other. */
    ONE_LINK {
        @Override
        void inflict(LastingRun run, ProcessServer victim) {
            Set<ProcessServer> pair = Set.of(victim, run.otherLeader(victim));
            run.cut((from, to) -> pair.contains(from) && pair.contains(to), victim);
        }
    },
    /** The victim responds to the other servers, but cannot call them. */
    NO_OUTGOING_CONNECTIONS {
        @Override
        void inflict(LastingRun run, ProcessServer victim) {
            run.cut((from, to) -> from.equals(victim), victim);
        }
    },
    /** The victim calls the other servers, but they cannot call it. */
    NO_INCOMING_CONNECTIONS {
        @Override
        void inflict(LastingRun run, ProcessServer victim) {
            run.cut((from, to) -> to.equals(victim), victim);
        }
    },
    /** The victim responds to nobody, but accepts connections. */
    FROZEN {
        @Override
        void inflict(LastingRun run, ProcessServer victim) {
            victim.frozen(() -> run.last(victim));
        }
    },
    /** A firewall forgets all connections between the servers just as the victim is killed. */
    FORGOTTEN_CONNECTIONS_AND_KILL {
        @Override
        void inflict(LastingRun run, ProcessServer victim) {
            List<LinkProxy> links = run.cluster().links((from, to) -> true);
            LastingRun.withholding(links, () -> {
                links.forEach(LinkProxy::forget);
                run.without(victim);
            });
        }
    },
    /** The victim vanishes and returns at a new address under its name. Another server is killed, so the victim is needed. */
    NEW_ADDRESS_AND_KILL {
        @Override
        void inflict(LastingRun run, ProcessServer victim) {
            LastingRun.withholding(run.cluster().links((from, to) -> to.equals(victim)), () -> {
                run.cluster().vanish(victim);
                run.cluster().revive(victim);
                victim.awaitReady();
                run.without(run.otherLeader(victim));
            });
        }
    },
    /** Each sync of the victim takes three seconds. */
    SLOW_DISK {
        @Override
        void inflict(LastingRun run, ProcessServer victim) {
            run.slowSyncs(victim, 3000, () -> run.last(victim));
        }
    },
    /** Each sync of the victim takes 700 ms. Another server is killed, so each vote and each write needs the victim. */
    SLOW_DISK_AND_KILL {
        @Override
        void inflict(LastingRun run, ProcessServer victim) {
            run.slowSyncs(victim, 700, () -> run.without(run.otherLeader(victim)));
        }
    },
    /** No sync of the victim ends. It may exit, because the fault is its own. */
    HUNG_DISK {
        @Override
        void inflict(LastingRun run, ProcessServer victim) {
            run.slowSyncs(victim, Integer.MAX_VALUE, () -> run.last(victim));
            run.excuse(victim);
        }
    };

    /** Begins the fault, has the run check the cluster while it lasts, and ends it. */
    abstract void inflict(LastingRun run, ProcessServer victim);
}
