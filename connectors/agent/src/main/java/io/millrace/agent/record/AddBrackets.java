package io.millrace.agent.record;

/** Puts a record into braces: members without an object become one. */
public final class AddBrackets implements Conversion {

    @Override
    public String convert(String record, long nowMillis) {
        return "{" + record + "}";
    }
}
