package io.millrace.query;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** Built-in functions with a regular expression and its flags. */
final class RegexFunctions {

    /** One search of a text. */
    private record Search(String text, Regex regex, boolean isGlobal, Budget budget) {

        static Search of(Object in, Object pattern, Object flags, Run run) {
            String letters = Values.isNull(flags) ? "" : Values.string(flags);
            return new Search(
                    Values.string(in), run.regex(Values.string(pattern), letters), letters.contains("g"), run.budget);
        }

        /** Calls the action with the slots of the first match, or of all. As in jq 1.6, no search begins at the very end but the first. */
        void each(boolean all, Consumer<int[]> action) {
            int[] match = regex.find(text, 0);
            while (match != null) {
                action.accept(match);
                int from = match[1] > match[0] ? match[1] : Regex.after(text, match[1]);
                match = all && from < text.length() ? regex.find(text, from) : null;
            }
        }

        Object part(int[] match, int slot) {
            return match[slot] < 0 || match[slot + 1] < match[slot]
                    ? Values.NULL
                    : Texts.part(text, match[slot], match[slot + 1], budget);
        }

        /** The named groups. */
        Map<String, Object> captures(int[] match) {
            budget.object(0);
            Map<String, Object> captures = new LinkedHashMap<>();
            for (Regex.Group group : regex.groups()) {
                if (group.name() instanceof String name) {
                    Values.put(captures, name, part(match, group.slot()), budget);
                }
            }
            return captures;
        }

        Map<String, Object> details(int[] match) {
            List<Object> groups = new ArrayList<>();
            for (Regex.Group group : regex.groups()) {
                groups.add(details(match, group.slot(), "name", group.name()));
            }
            return details(match, 0, "captures", groups);
        }

        private Map<String, Object> details(int[] match, int slot, String lastName, Object lastValue) {
            Object part = part(match, slot);
            budget.object(Long.BYTES);
            budget.step(Math.max(0, match[slot]) / Long.BYTES);
            Map<String, Object> details = new LinkedHashMap<>();
            details.put("offset", part instanceof String ? text.codePointCount(0, match[slot]) : -1L);
            details.put("length", part instanceof String found ? Texts.length(found, budget) : 0L);
            details.put("string", part);
            details.put(lastName, lastValue);
            return details;
        }

        /** The groups, or the whole match if there are none. */
        Object scanned(int[] match) {
            budget.array(regex.groups().size());
            return regex.groups().isEmpty()
                    ? part(match, 0)
                    : regex.groups().stream()
                            .map(group -> part(match, group.slot()))
                            .toList();
        }

        /** What is between the matches. */
        List<Object> split() {
            budget.array(1);
            List<Object> parts = new ArrayList<>();
            int[] from = {0};
            each(true, match -> {
                budget.elements(1);
                parts.add(Texts.part(text, from[0], match[0], budget));
                from[0] = match[1];
            });
            parts.add(Texts.part(text, from[0], text.length(), budget));
            return parts;
        }
    }

    private RegexFunctions() {}

    static void addTo(Functions functions) {
        functions.simple("test/2", (in, arguments, run) -> {
            Search search = Search.of(in, arguments[0], arguments[1], run);
            return search.regex.find(search.text, 0) != null;
        });
        functions.simple(
                "split/2",
                (in, arguments, run) ->
                        Search.of(in, arguments[0], arguments[1], run).split());
        perMatch(functions, "match/2", false, Search::details);
        perMatch(functions, "capture/2", false, Search::captures);
        perMatch(functions, "scan/2", true, Search::scanned);
        functions.add(
                "sub/3",
                arguments -> new Filter((in, path, scope, out) -> Expressions.combinations(
                        List.of(arguments.get(0), arguments.get(2)),
                        in,
                        scope,
                        values -> substitute(
                                Search.of(in, values[0], values[1], scope.run), arguments.get(1), scope, out))));
    }

    private static void perMatch(
            Functions functions, String signature, boolean all, BiFunction<Search, int[], Object> result) {
        functions.add(
                signature,
                arguments ->
                        new Filter((in, path, scope, out) -> Expressions.combinations(arguments, in, scope, values -> {
                            Search search = Search.of(in, values[0], values[1], scope.run);
                            search.each(all || search.isGlobal, match -> out.emit(result.apply(search, match), null));
                        })));
    }

    /** A result for each combination of replacements; those of the first match change fastest. */
    private static void substitute(Search search, Filter replacement, Scope scope, Filter.Output out) {
        Budget budget = scope.budget;
        List<List<Object>> pieces = new ArrayList<>();
        int[] from = {0};
        search.each(search.isGlobal, match -> {
            pieces.add(List.of(Texts.part(search.text, from[0], match[0], budget)));
            pieces.add(replacement.collect(search.captures(match), scope));
            from[0] = match[1];
        });
        pieces.add(List.of(Texts.part(search.text, from[0], search.text.length(), budget)));
        if (pieces.stream().anyMatch(List::isEmpty)) {
            return;
        }
        Collections.reverse(pieces);
        Expressions.product(pieces, budget, reversed -> {
            List<Object> chosen = new ArrayList<>(Arrays.asList(reversed));
            Collections.reverse(chosen);
            out.emit(Operators.sum(chosen, budget), null);
        });
    }
}
