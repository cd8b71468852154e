package io.millrace.server.live;

import io.millrace.common.auth.SealingKeys;
import io.millrace.common.limits.Limits;
import io.millrace.node.job.audit.AuditSettings;
import io.millrace.node.job.clean.CleanerSettings;
import io.millrace.node.throttle.DiskWatermarks;
import io.millrace.server.config.Authentication;
import io.millrace.server.config.CleanerConfig;
import io.millrace.server.config.ResourcePolicyRule;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.config.SettingChanges;
import io.millrace.server.config.TierConfig;
import io.millrace.server.log.LogOutput;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * The settings of a running server that may change. Those who need one ask at each use; everything else goes by what the
 * server was started with. Thread-safe.
 */
public final class LiveSettings {

    private static final double PER_CENT = 100;

    private final ServerConfig started;
    private final Supplier<ServerConfig> source;
    private volatile InForce inForce;

    private record InForce(
            ServerConfig config,
            Limits limits,
            DiskWatermarks watermarks,
            AuditSettings audits,
            SealingKeys sealing,
            List<String> keyring) {

        static InForce of(ServerConfig config) {
            return new InForce(
                    config,
                    config.limits().toLimits(),
                    new DiskWatermarks(
                            config.data().slowAtPercent() / PER_CENT,
                            config.data().refuseAtPercent() / PER_CENT),
                    new AuditSettings(
                            config.audit().readRate().bytes(), config.audit().period()),
                    config.sealing(),
                    config.keyring());
        }
    }

    /**
     * What a reload did.
     *
     * @param applied keys of settings that have other values now
     * @param needRestart keys of settings that differ from those at the start and do not apply yet
     */
    public record Reloaded(List<String> applied, List<String> needRestart) {
        public Reloaded {
            applied = List.copyOf(applied);
            needRestart = List.copyOf(needRestart);
        }
    }

    /**
     * Begins with what the server is started with.
     *
     * @param source reads the settings again
     */
    public LiveSettings(ServerConfig started, Supplier<ServerConfig> source) {
        this.started = started;
        this.source = source;
        inForce = InForce.of(started);
    }

    /** Returns the settings as they were last loaded, including those that need a restart. */
    public ServerConfig loaded() {
        return inForce.config();
    }

    /** Returns the keys of the loaded settings that do not apply yet. */
    public List<String> needRestart() {
        return SettingChanges.between(started, loaded()).needRestart();
    }

    /** Limits in force. */
    public Limits limits() {
        return inForce.limits();
    }

    /** Least time between two log entries of small puts to a group. */
    public Duration writeLinger() {
        return inForce.config().write().linger();
    }

    /** Returns the bytes of checkpoints that this server may send per second. */
    public long copyRate() {
        return inForce.config().raft().copyRate().bytes();
    }

    /** Watermarks of the disks in force. */
    public DiskWatermarks watermarks() {
        return inForce.watermarks();
    }

    /** How much audits of replicas may cost. */
    public AuditSettings audits() {
        return inForce.audits();
    }

    /** Returns what the cleaner may use. */
    public CleanerSettings cleaner() {
        CleanerConfig cleaner = inForce.config().cleaner();
        long memory = Math.min(cleaner.memory().bytes(), Runtime.getRuntime().maxMemory() / 4);
        return new CleanerSettings(cleaner.readRate().bytes(), memory, cleaner.interval());
    }

    /** Returns the settings of tiered storage. The place and the memory are those of the start. */
    public TierConfig tier() {
        TierConfig now = inForce.config().tier();
        return new TierConfig(
                started.tier().place(),
                now.localRetention(),
                now.deleteAfter(),
                now.objectSize(),
                started.tier().memory(),
                now.uploadRate());
    }

    /** What becomes of calls without proof, as set now. */
    public Authentication authentication() {
        return inForce.config().security().authentication();
    }

    /** What policies of streams and consumers do, as set now. */
    public ResourcePolicyRule resourcePolicies() {
        return inForce.config().security().resourcePolicies();
    }

    /** Returns the passphrases of master keys, starting with the one that wraps. */
    public List<String> keyring() {
        return inForce.keyring();
    }

    /** Returns whether every new stream is encrypted. */
    public boolean encryptsNewStreams() {
        return inForce.config().encryption().encryptNewStreams();
    }

    /** Keys that seal and open the secrets of access keys. */
    public SealingKeys sealing() {
        return inForce.sealing();
    }

    /**
     * Reads the settings again and applies what may change.
     *
     * @throws io.millrace.server.config.ConfigException when they are not right; nothing has changed then
     */
    public synchronized Reloaded reload() {
        ServerConfig next = source.get();
        ServerConfig before = inForce.config();
        SettingChanges sinceLast = SettingChanges.between(before, next);
        inForce = InForce.of(next);
        if (before.log().level() != next.log().level()) {
            LogOutput.level("", next.log().level());
        }
        return new Reloaded(
                sinceLast.live(), SettingChanges.between(started, next).needRestart());
    }
}
