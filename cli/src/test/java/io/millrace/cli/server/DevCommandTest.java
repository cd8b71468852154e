package io.millrace.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.server.config.LogConfig;
import io.millrace.server.config.LogFormat;
import io.millrace.server.config.LogLevel;
import io.millrace.server.log.LogOutput;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

class DevCommandTest {

    @AfterEach
    void putBack() {
        LogOutput.apply(new LogConfig(LogLevel.WARN, LogFormat.TEXT));
    }

    /** Whether it warns at a start depends on how busy the machine is. */
    @Test
    void ratisDoesNotWarnANewcomer() {
        DevCommand.logOnlyWhatAUserCanFix();
        Logger ratis = LoggerFactory.getLogger("org.apache.ratis.server.RaftServer$Division");
        assertThat(ratis.isWarnEnabled()).as("warnings of Ratis").isFalse();
        assertThat(ratis.isErrorEnabled()).isTrue();
        assertThat(LoggerFactory.getLogger(DevCommand.class).isWarnEnabled()).isTrue();
    }
}
