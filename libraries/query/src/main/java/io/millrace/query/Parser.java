package io.millrace.query;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BinaryOperator;

/** Compiles the text of a query into a {@link Filter}. What is wrong with it is an IllegalArgumentException. One thread. */
final class Parser {

    private static final int MAX_NESTING = 100;

    private static final Set<String> KEYWORDS =
            Set.of("and", "as", "catch", "elif", "else", "end", "import", "include", "module", "or", "then");
    private static final Set<String> ASSIGNMENTS = Set.of("=", "|=", "+=", "-=", "*=", "/=", "%=", "//=");

    /** From the weakest to the strongest. */
    private static final List<Set<String>> OPERATORS = List.of(
            Set.of("or"),
            Set.of("and"),
            Set.of("==", "!=", "<", "<=", ">", ">="),
            Set.of("+", "-"),
            Set.of("*", "/", "%"));

    private final Cursor text;
    private final Functions functions;
    private final boolean strict;

    /** What is defined at this place, named as in a {@link Scope}. */
    private final List<String> visible = new ArrayList<>();

    private int nesting;

    /** @param strict false: an unknown name is an error only when it is reached */
    Parser(String text, Functions functions, boolean strict) {
        this.text = new Cursor(text);
        this.functions = functions;
        this.strict = strict;
    }

    Filter query() {
        Filter query = pipe(true);
        if (!text.is("")) {
            throw text.expected("an operator or the end");
        }
        return query;
    }

    /** Adds a text of nothing but definitions to the functions. */
    void library() {
        while (!text.is("")) {
            text.expect("def");
            Control.Definition definition = definition();
            String signature = visible.remove(0);
            functions.add(signature, arguments -> Control.call(definition, arguments));
        }
    }

    /** @param commas false in the value of an object's member, which a comma ends */
    private Filter pipe(boolean commas) {
        List<Filter> stages = new ArrayList<>();
        do {
            List<Filter> parts = new ArrayList<>();
            do {
                parts.add(alternative(commas));
            } while (commas && text.take(","));
            stages.add(parts.size() == 1 ? parts.get(0) : Control.comma(parts));
        } while (text.take("|"));
        return foldRight(stages, Control::pipe);
    }

    private static Filter foldRight(List<Filter> filters, BinaryOperator<Filter> combine) {
        Filter result = filters.get(filters.size() - 1);
        for (int i = filters.size() - 2; i >= 0; i--) {
            result = combine.apply(filters.get(i), result);
        }
        return result;
    }

    private Filter alternative(boolean commas) {
        List<Filter> choices = new ArrayList<>();
        do {
            Filter left = binary(0, commas);
            if (ASSIGNMENTS.contains(text.peek())) {
                String symbol = text.next();
                Filter right = binary(0, commas);
                left = symbol.equals("|=")
                        ? Expressions.update(left, right)
                        : Expressions.assign(symbol.substring(0, symbol.length() - 1), left, right);
            }
            choices.add(left);
        } while (text.take("//"));
        return foldRight(choices, Control::alternative);
    }

    private Filter binary(int level, boolean commas) {
        if (level == OPERATORS.size()) {
            return operand(commas);
        }
        Filter left = binary(level + 1, commas);
        while (OPERATORS.get(level).contains(text.peek())) {
            String symbol = text.next();
            Filter right = binary(level + 1, commas);
            left = switch (symbol) {
                case "or" -> Control.or(left, right);
                case "and" -> Control.and(left, right);
                default -> Expressions.binary(symbol, left, right);
            };
        }
        return left;
    }

    /** A term, or something that defines names for all that follows it. */
    private Filter operand(boolean commas) {
        enter();
        int outside = visible.size();
        Filter operand;
        if (text.take("-")) {
            operand = Expressions.negate(operand(commas));
        } else if (text.take("def")) {
            Control.Definition definition = definition();
            operand = Control.define(visible.get(outside), definition, pipe(commas));
        } else if (text.take("label")) {
            String label = "*" + text.word("$");
            visible.add(label);
            text.expect("|");
            operand = Control.label(label, pipe(commas));
        } else {
            operand = term();
            if (text.take("as")) {
                Binding binding = bindings();
                text.expect("|");
                operand = Control.bind(operand, binding, pipe(commas));
            }
        }
        forget(outside);
        nesting--;
        return operand;
    }

    private void enter() {
        if (++nesting > MAX_NESTING) {
            throw new IllegalArgumentException("it is nested too deeply");
        }
    }

    private void forget(int kept) {
        visible.subList(kept, visible.size()).clear();
    }

    /** Behind {@code def}. The function stays visible. */
    private Control.Definition definition() {
        String name = text.word("");
        List<String> parameters = new ArrayList<>();
        List<String> values = new ArrayList<>();
        if (text.take("(")) {
            do {
                boolean isValue = text.isWord("$");
                String parameter = text.word(isValue ? "$" : "");
                parameters.add(parameter + "/0");
                if (isValue) {
                    values.add(0, parameter);
                }
            } while (text.take(";"));
            text.expect(")");
        }
        text.expect(":");
        visible.add(name + "/" + parameters.size());
        int outside = visible.size();
        visible.addAll(parameters);
        values.forEach(value -> visible.add("$" + value));
        Filter body = pipe(true);
        text.expect(";");
        forget(outside);
        for (String value : values) {
            body = Control.bind(Control.call(value + "/0", List.of()), Binding.variable("$" + value), body);
        }
        return new Control.Definition(parameters, body);
    }

    /** Behind {@code as}. The variables stay visible. */
    private Binding bindings() {
        List<String> variables = new ArrayList<>();
        List<Binding> alternatives = new ArrayList<>();
        do {
            alternatives.add(binding(variables));
        } while (text.take("?//"));
        visible.addAll(variables);
        return alternatives.size() == 1 ? alternatives.get(0) : Binding.alternatives(alternatives, variables);
    }

    private Binding binding(List<String> variables) {
        enter();
        List<Binding.Part> parts = new ArrayList<>();
        if (text.take("[")) {
            do {
                parts.add(new Binding.Part(Filter.constant((long) parts.size()), binding(variables)));
            } while (text.take(","));
            text.expect("]");
        } else if (text.take("{")) {
            do {
                boolean isShort = text.isWord("$");
                Filter key = isShort ? Filter.constant(text.peek().substring(1)) : key();
                if (!isShort) {
                    text.expect(":");
                }
                parts.add(new Binding.Part(key, binding(variables)));
            } while (text.take(","));
            text.expect("}");
        } else {
            variables.add("$" + text.word("$"));
        }
        nesting--;
        return parts.isEmpty() ? Binding.variable(variables.get(variables.size() - 1)) : Binding.parts(parts);
    }

    /** A primary with all that is appended to it. */
    private Filter term() {
        enter();
        Filter term = primary();
        while (true) {
            if (text.isWord(".")) {
                term = index(term, Filter.constant(text.word(".")));
            } else if (text.take(".")) {
                term = text.take("[") ? brackets(term) : index(term, string("text"));
            } else if (text.take("[")) {
                term = brackets(term);
            } else if (text.takeQuestionMark()) {
                term = Control.attempt(term, null);
            } else {
                nesting--;
                return term;
            }
        }
    }

    private Filter index(Filter target, Filter key) {
        return Expressions.index(target, key, text.takeQuestionMark());
    }

    private Filter brackets(Filter target) {
        if (text.take("]")) {
            return Expressions.iterate(target, text.takeQuestionMark());
        }
        Filter key = text.is(":") ? Filter.constant(Values.NULL) : pipe(true);
        if (text.take(":")) {
            Filter end = text.is("]") ? Filter.constant(Values.NULL) : pipe(true);
            key = Expressions.object(List.of(Filter.constant("start"), key, Filter.constant("end"), end));
        }
        text.expect("]");
        return index(target, key);
    }

    private Filter primary() {
        if (text.isWord(".")) {
            return Filter.IDENTITY;
        }
        if (text.isWord("$")) {
            return variable(text.word("$"));
        }
        if (text.isWord("@") || text.is("\"")) {
            return formatted();
        }
        if (text.isWord("") && !KEYWORDS.contains(text.peek())) {
            return named(text.next());
        }
        if (text.take(".")) {
            return text.is("\"") ? index(Filter.IDENTITY, string("text")) : Filter.IDENTITY;
        }
        if (text.take("..")) {
            return call("recurse", List.of());
        }
        if (text.take("(")) {
            return closedBy(")");
        }
        if (text.take("[")) {
            return text.take("]") ? Filter.constant(List.of()) : Expressions.array(closedBy("]"));
        }
        if (text.take("{")) {
            return object();
        }
        Number number = Numbers.parse(text.peek());
        if (number == null) {
            throw text.expected("a filter");
        }
        text.next();
        return Filter.constant(number);
    }

    private Filter closedBy(String token) {
        Filter filter = pipe(true);
        text.expect(token);
        return filter;
    }

    private Filter named(String name) {
        return switch (name) {
            case "null" -> Filter.constant(Values.NULL);
            case "true", "false" -> Filter.constant(Boolean.valueOf(name));
            case "if" -> condition();
            case "try" -> Control.attempt(signedTerm(), text.take("catch") ? signedTerm() : null);
            case "reduce", "foreach" -> fold(name.equals("foreach"));
            case "break" -> {
                String label = text.word("$");
                yield visible.contains("*" + label)
                        ? Control.breakTo("*" + label)
                        : unknown("there is no label $" + label);
            }
            default -> call(name, arguments());
        };
    }

    private Filter signedTerm() {
        return text.take("-") ? Expressions.negate(term()) : term();
    }

    private List<Filter> arguments() {
        List<Filter> arguments = new ArrayList<>();
        if (text.take("(")) {
            do {
                arguments.add(pipe(true));
            } while (text.take(";"));
            text.expect(")");
        }
        return arguments;
    }

    private Filter call(String name, List<Filter> arguments) {
        String signature = name + "/" + arguments.size();
        if (visible.contains(signature)) {
            return Control.call(signature, arguments);
        }
        return functions.call(signature, arguments).orElseGet(() -> unknown(functions.whyNot(name, arguments.size())));
    }

    private Filter variable(String name) {
        if (visible.contains("$" + name)) {
            return Control.variable("$" + name);
        }
        return unknown("there is no variable $" + name);
    }

    private Filter unknown(String problem) {
        if (strict) {
            throw new IllegalArgumentException(problem);
        }
        return new Filter((in, path, scope, out) -> {
            throw new RaisedException(problem);
        });
    }

    /** Behind {@code if} or {@code elif}. */
    private Filter condition() {
        Filter test = closedBy("then");
        Filter then = pipe(true);
        if (text.take("elif")) {
            return Control.condition(test, then, condition());
        }
        Filter otherwise = text.take("else") ? pipe(true) : Filter.IDENTITY;
        text.expect("end");
        return Control.condition(test, then, otherwise);
    }

    private Filter fold(boolean givesEachState) {
        Filter source = term();
        text.expect("as");
        int outside = visible.size();
        Binding binding = bindings();
        List<String> variables = List.copyOf(visible.subList(outside, visible.size()));
        forget(outside);
        text.expect("(");
        Filter initial = closedBy(";");
        visible.addAll(variables);
        Filter update = pipe(true);
        Filter extract = null;
        if (givesEachState) {
            extract = text.take(";") ? pipe(true) : Filter.IDENTITY;
        }
        text.expect(")");
        forget(outside);
        return Control.fold(source, binding, initial, update, extract);
    }

    private Filter object() {
        List<Filter> members = new ArrayList<>();
        while (!text.take("}")) {
            if (text.isWord("$")) {
                String name = text.word("$");
                members.addAll(
                        text.take(":")
                                ? List.of(variable(name), pipe(false))
                                : List.of(Filter.constant(name), variable(name)));
            } else {
                Filter key = key();
                members.add(key);
                members.add(text.take(":") ? pipe(false) : Expressions.index(Filter.IDENTITY, key, false));
            }
            if (!text.is("}") && !text.take(",")) {
                throw text.expected("',' or '}'");
            }
        }
        return Expressions.object(members);
    }

    private Filter key() {
        if (text.take("(")) {
            return closedBy(")");
        }
        return text.is("\"") || text.isWord("@") ? formatted() : Filter.constant(text.word(""));
    }

    /** A string, a format such as {@code @csv}, or both. */
    private Filter formatted() {
        String format = text.isWord("@") ? text.word("@") : "text";
        return text.is("\"") ? string(format) : format(format);
    }

    private Filter format(String name) {
        return functions.call("@" + name + "/0", List.of()).orElseGet(() -> unknown("there is no format @" + name));
    }

    private Filter string(String format) {
        text.expect("\"");
        List<Filter> parts = new ArrayList<>();
        while (true) {
            StringBuilder literal = new StringBuilder();
            boolean ends = text.readString(literal);
            parts.add(Filter.constant(literal.toString()));
            if (ends) {
                return parts.size() == 1 ? parts.get(0) : Expressions.interpolation(parts);
            }
            parts.add(Control.pipe(closedBy(")"), format(format)));
        }
    }
}
