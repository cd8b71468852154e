package io.millrace.cli.resource;

import io.millrace.cli.option.IfNotExists;
import io.millrace.cli.option.WaitOptions;
import io.millrace.cli.terminal.CommandFailure;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/** The resources that the lines of a set of files declare. Lines about the same resource are merged before anything is sent. */
public final class Declarations {

    private record Key(Class<?> kind, String name) {}

    private record Creation(String place, List<String> words) {}

    private final Map<Key, Resource> resources = new LinkedHashMap<>();
    private final Map<Key, Creation> creations = new HashMap<>();
    private String place = "";
    private List<String> words = List.of();
    private Optional<WaitOptions> wait = Optional.empty();

    /** Adds what a line declares. */
    public void add(String place, List<String> words, Optional<WaitOptions> wait, Consumer<Declarations> declaration) {
        this.place = place;
        this.words =
                words.stream().filter(word -> !word.equals(IfNotExists.NAME)).toList();
        this.wait = wait;
        declaration.accept(this);
    }

    /** Returns the resource that the current line changes. */
    public <R extends Resource> R changed(Class<R> kind, String name, Function<String, R> constructor) {
        Resource resource = resources.computeIfAbsent(new Key(kind, name), key -> constructor.apply(name));
        resource.mentionedAt(place, wait);
        return kind.cast(resource);
    }

    /** Returns the resource that the current line creates. Only an identical line may create it again. */
    public <R extends Resource> R created(Class<R> kind, String name, Function<String, R> constructor) {
        Creation first = creations.computeIfAbsent(new Key(kind, name), key -> new Creation(place, words));
        if (!first.words().equals(words)) {
            throw CommandFailure.usage(
                    "line " + first.place() + " already creates '" + name + "' in another way; keep one of the two");
        }
        return changed(kind, name, constructor);
    }

    public <R extends Resource> Optional<R> find(Class<R> kind, String name) {
        return Optional.ofNullable(resources.get(new Key(kind, name))).map(kind::cast);
    }

    /** Returns the resources of a kind, in the order of their first lines. */
    public <R extends Resource> List<R> all(Class<R> kind) {
        return resources.values().stream()
                .filter(kind::isInstance)
                .map(kind::cast)
                .toList();
    }
}
