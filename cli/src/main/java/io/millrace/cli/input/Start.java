package io.millrace.cli.input;

import io.millrace.client.StartPosition;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.SequenceNumber;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Where a reader begins, as a person says it; some ways depend on the present time. */
@FunctionalInterface
public interface Start {

    StartPosition from(Instant now);

    /** That long before the present. */
    static Start ago(Duration duration) {
        return now -> StartPosition.at(now.minus(duration));
    }

    /** Reads TRIM_HORIZON, LATEST, at:NUMBER, after:NUMBER, a time, or a duration before now. */
    final class Converter implements ITypeConverter<Start> {

        public static final String FORMS = "TRIM_HORIZON (oldest), LATEST, at:SEQUENCE, after:SEQUENCE,"
                + " a time like 2026-05-17T10:05:00Z, or an age like 15m";

        private static final int DATE_LENGTH = "2026-05-17".length();
        private static final Pattern DATE = Pattern.compile("\\d{4}-\\d{2}-\\d{2}");

        @Override
        public Start convert(String text) {
            String word = text.toUpperCase(Locale.ROOT).replace('-', '_');
            if (word.equals("TRIM_HORIZON") || word.equals("OLDEST") || word.equals("EARLIEST")) {
                return now -> StartPosition.trimHorizon();
            }
            if (word.equals("LATEST")) {
                return now -> StartPosition.latest();
            }
            try {
                return position(text);
            } catch (DateTimeParseException | TypeConversionException | MillraceException e) {
                throw new TypeConversionException("'" + text + "' is not a valid start position; use " + FORMS);
            }
        }

        private static Start position(String text) {
            if (text.startsWith("at:")) {
                SequenceNumber number = SequenceNumber.parse(text.substring("at:".length()));
                return now -> StartPosition.at(number);
            }
            if (text.startsWith("after:")) {
                SequenceNumber number = SequenceNumber.parse(text.substring("after:".length()));
                return now -> StartPosition.after(number);
            }
            if (DATE.matcher(text).lookingAt()) {
                Instant moment = moment(text.toUpperCase(Locale.ROOT).replace(' ', 'T'));
                return now -> StartPosition.at(moment);
            }
            return ago(new DurationConverter().convert(text));
        }

        /** Without an offset it is a time of this machine, and a date alone is its beginning. */
        private static Instant moment(String text) {
            if (text.length() == DATE_LENGTH) {
                return LocalDate.parse(text)
                        .atStartOfDay(ZoneId.systemDefault())
                        .toInstant();
            }
            boolean zoned = text.endsWith("Z") || text.indexOf('+') > 0 || text.indexOf('-', DATE_LENGTH) > 0;
            return zoned
                    ? OffsetDateTime.parse(text).toInstant()
                    : LocalDateTime.parse(text).atZone(ZoneId.systemDefault()).toInstant();
        }
    }
}
