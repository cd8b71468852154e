package io.millrace.cli.record;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.env.RandomSource;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** Where the partition key of a line comes from; at most one of these is given. */
final class KeyOptions {

    @Option(
            names = {"-k", "--key"},
            paramLabel = "VALUE",
            description = "Use this partition key for all records, so that they go to one shard in order.")
    private @Nullable String key;

    @Option(
            names = "--key-field",
            paramLabel = "N",
            description = "Use the Nth field of each line as the partition key, counting from 1. Fields are "
                    + "separated by --delimiter, which quoted fields can contain. Surrounding spaces are "
                    + "ignored.")
    private @Nullable Integer field;

    @Option(
            names = "--key-regex",
            paramLabel = "REGEX",
            converter = RegexConverter.class,
            description = "Use the first match in each line as the partition key: its first capture group, or the "
                    + "whole match if there is no group.")
    private @Nullable Pattern regex;

    /** Whether keys are fields of a table. */
    static boolean areFields(@Nullable KeyOptions options) {
        return options != null && options.field != null;
    }

    /** The chosen way; a random key per line when none was chosen. */
    static PartitionKeys chosen(@Nullable KeyOptions options, @Nullable String delimiter, RandomSource random) {
        if (options == null) {
            return PartitionKeys.random(random);
        }
        Integer number = options.field;
        if (number != null) {
            if (number < 1) {
                throw CommandFailure.usage("--key-field " + number + ": fields are numbered from 1");
            }
            return PartitionKeys.field(number, delimiter);
        }
        Pattern pattern = options.regex;
        if (pattern != null) {
            return PartitionKeys.regex(pattern);
        }
        return PartitionKeys.fixed(readable("--key", String.valueOf(options.key)));
    }

    /** An argument whose bytes Java could read as text: it puts one character for all that it could not. */
    static String readable(String name, String argument) {
        if (argument.indexOf(PartitionKeys.UNREADABLE) >= 0) {
            String encoding = System.getProperty("sun.jnu.encoding", "");
            String way = encoding.equals("UTF-8") ? "" : "; set LC_ALL=C.UTF-8 to use UTF-8";
            throw CommandFailure.usage(
                    name + " '" + argument + "' is not valid in the encoding of this terminal, " + encoding + way);
        }
        return argument;
    }

    /** Reads a regular expression and says where it is wrong. */
    static final class RegexConverter implements ITypeConverter<Pattern> {

        @Override
        public Pattern convert(String text) {
            try {
                return Pattern.compile(text);
            } catch (PatternSyntaxException e) {
                throw new TypeConversionException("'" + text + "' is not a regular expression: " + e.getDescription()
                        + " at character " + (e.getIndex() + 1));
            }
        }
    }
}
