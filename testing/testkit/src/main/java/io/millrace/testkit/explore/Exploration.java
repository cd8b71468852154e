package io.millrace.testkit.explore;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** What an {@link ExplorationTest} explores: the worlds of one area, with their movers and planted bugs. */
public final class Exploration {
    /** How much of a world the regular run tries. It counts schedules and not seconds, so that every run tries the same ones. */
    record Search(Enum<?> world, int depth, int randomSchedules) {}

    record Replay(Enum<?> world, String schedule, List<String> notes) {}

    final List<Class<?>> movers;
    final List<Replay> replays = new ArrayList<>();
    final List<Search> searches = new ArrayList<>();
    final List<PlantedBug> bugs = new ArrayList<>();
    final Set<Event> lacking = EnumSet.noneOf(Event.class);

    /** Begins with the top-level classes whose unreached branches are reported. */
    public Exploration(Class<?>... movers) {
        this.movers = List.of(movers);
    }

    /** Adds a world, of which the regular run tries all schedules of up to {@code depth} events, and so many random ones. */
    public <W extends Enum<W> & World> Exploration world(W world, int depth, int randomSchedules) {
        searches.add(new Search(world, depth, randomSchedules));
        return this;
    }

    /** Says why these events are in none of the worlds. */
    public Exploration lacks(String reason, Event... events) {
        if (reason.isBlank()) {
            throw new IllegalArgumentException("give the reason why " + List.of(events) + " cannot apply");
        }
        lacking.addAll(List.of(events));
        return this;
    }

    /**
     * Adds a schedule that the regular search is too short to reach, such as that of a former fault.
     *
     * @param notes what its trace must contain, in this order, to show that the events had an effect
     */
    public <W extends Enum<W> & World> Exploration replays(W world, String schedule, String... notes) {
        replays.add(new Replay(world, schedule, List.of(notes)));
        return this;
    }

    /** Adds a bug that the search must find without being told its schedule. */
    public Exploration finds(PlantedBug bug) {
        bugs.add(bug);
        return this;
    }
}
