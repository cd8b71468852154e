package io.millrace.simulation.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Visits every state of a model in which a shard moves up to three times between two groups (ADR 0101). A step that was once sent can
 * arrive at any later time, any number of times, and writers may ask either group. It is a model of the design, not the product's code.
 */
class MoveModelTest {
    private static final int MOVES = 3;
    private static final int RECORDS = 3;

    enum Flaw {
        NONE,
        WRITES_BEFORE_THE_SWITCH,
        THAWS_BEFORE_THE_CANCELLATION,
        FORGETS_ENDED_MOVES,
        RELEASES_BEFORE_THE_COPY,
        IGNORES_MOVE_IDS
    }

    private enum Phase {
        IDLE,
        HANDING_OVER,
        COPYING,
        RELEASING,
        CANCELING
    }

    private enum Role {
        ABSENT,
        OWNING,
        LEAVING,
        ADOPTED,
        ARRIVING
    }

    private enum Step {
        FREEZE,
        ADOPT,
        ACTIVATE,
        RELEASE,
        UNDO
    }

    /** A group's copy has the records from {@code local} to before {@code end}. */
    private record Copy(Role role, int move, int ended, int local, int end) {
        Copy as(Role next, int id) {
            return new Copy(next, id, ended, local, end);
        }

        boolean accepts() {
            return role == Role.OWNING || role == Role.ARRIVING;
        }
    }

    private record Message(Step step, int move, int group, int end) {}

    private record World(Phase phase, int move, int owner, int acknowledged, List<Copy> copies, Set<Message> sent) {
        World with(int group, Copy copy, int written) {
            List<Copy> next = new ArrayList<>(copies);
            next.set(group, copy);
            return new World(phase, move, owner, acknowledged + written, next, sent);
        }

        World in(Phase next, int id, int group) {
            return new World(next, id, group, acknowledged, copies, sent);
        }

        World send(Step step, int group, int end) {
            Set<Message> next = new HashSet<>(sent);
            next.add(new Message(step, move, group, end));
            return new World(phase, move, owner, acknowledged, copies, next);
        }

        Copy own() {
            return copies.get(owner);
        }

        Copy other() {
            return copies.get(1 - owner);
        }

        boolean isSafe() {
            boolean hasOldRecords = own().local == 0
                    || (other().role == Role.LEAVING && other().local == 0 && other().end >= own().local);
            boolean isTidy = phase != Phase.IDLE || (own().role == Role.OWNING && other().role == Role.ABSENT);
            return !other().accepts()
                    && own().role != Role.ABSENT
                    && own().end == acknowledged
                    && hasOldRecords
                    && isTidy;
        }
    }

    @Test
    void onlyTheOwnerAcceptsRecordsAndNoneIsLost() {
        Set<World> worlds = search(Flaw.NONE);

        System.out.println("The model of moves has " + worlds.size() + " states");
        assertThat(worlds.stream().filter(world -> !world.isSafe()).findAny()).isEmpty();
        assertThat(worlds.stream()
                        .filter(world -> world.phase != Phase.IDLE
                                && next(world, Flaw.NONE).stream().allMatch(world::equals))
                        .findAny())
                .as("a move that cannot continue")
                .isEmpty();
        assertThat(worlds.stream()
                        .anyMatch(world -> world.phase == Phase.IDLE && world.move == MOVES && world.owner == 1))
                .isTrue();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("planted-bugs")
    void aFlawIsFound(Flaw flaw) {
        assertThat(search(flaw).stream().allMatch(World::isSafe)).isFalse();
    }

    /** Returns all states, or those up to the first unsafe one. */
    private static Set<World> search(Flaw flaw) {
        World first = new World(
                Phase.IDLE,
                0,
                0,
                0,
                List.of(new Copy(Role.OWNING, 0, 0, 0, 0), new Copy(Role.ABSENT, 0, 0, 0, 0)),
                Set.of());
        Set<World> seen = new HashSet<>(Set.of(first));
        Deque<World> open = new ArrayDeque<>(seen);
        while (!open.isEmpty() && open.element().isSafe()) {
            next(open.remove(), flaw).stream().filter(seen::add).forEach(open::add);
        }
        return seen;
    }

    private static List<World> next(World world, Flaw flaw) {
        List<World> next = new ArrayList<>();
        decide(world, flaw, next);
        world.sent.forEach(message ->
                next.add(world.with(message.group, apply(world.copies.get(message.group), message, flaw), 0)));
        for (int group = 0; group < 2; group++) {
            Copy copy = world.copies.get(group);
            if (copy.accepts() && world.acknowledged < RECORDS) {
                next.add(world.with(group, new Copy(copy.role, copy.move, copy.ended, copy.local, copy.end + 1), 1));
            }
            if (copy.role == Role.ARRIVING && world.copies.get(1 - group).role == Role.LEAVING) {
                next.add(world.with(
                        group,
                        copy.local == 0
                                ? new Copy(Role.OWNING, 0, copy.move, 0, copy.end)
                                : new Copy(copy.role, copy.move, copy.ended, copy.local - 1, copy.end),
                        0));
            }
        }
        return next;
    }

    private static void decide(World world, Flaw flaw, List<World> next) {
        int id = world.move;
        int owner = world.owner;
        int other = 1 - owner;
        switch (world.phase) {
            case IDLE -> {
                if (id < MOVES) {
                    next.add(world.in(Phase.HANDING_OVER, id + 1, owner).send(Step.FREEZE, owner, 0));
                }
            }
            case HANDING_OVER -> {
                next.add(world.in(Phase.CANCELING, id, owner)
                        .send(Step.UNDO, owner, 0)
                        .send(Step.UNDO, other, 0));
                if (world.own().move == id) {
                    next.add(world.send(Step.ADOPT, other, world.own().end));
                }
                if (world.other().move == id) {
                    next.add(world.in(Phase.COPYING, id, other).send(Step.ACTIVATE, other, 0));
                }
                if (flaw == Flaw.THAWS_BEFORE_THE_CANCELLATION) {
                    next.add(world.send(Step.UNDO, owner, 0));
                }
            }
            case COPYING -> {
                if (world.own().ended == id || flaw == Flaw.RELEASES_BEFORE_THE_COPY) {
                    next.add(world.in(Phase.RELEASING, id, owner).send(Step.RELEASE, other, 0));
                }
            }
            case RELEASING, CANCELING -> {
                if (world.own().ended == id && world.other().ended == id) {
                    next.add(world.in(Phase.IDLE, id, owner));
                }
            }
        }
    }

    private static Copy apply(Copy copy, Message message, Flaw flaw) {
        boolean fresh = message.move > copy.ended || flaw == Flaw.FORGETS_ENDED_MOVES;
        Role role = copy.move == message.move || flaw == Flaw.IGNORES_MOVE_IDS ? copy.role : Role.ABSENT;
        Copy ended = new Copy(copy.role, copy.move, Math.max(copy.ended, message.move), copy.local, copy.end);
        Copy deleted = new Copy(Role.ABSENT, 0, ended.ended, 0, 0);
        return switch (message.step) {
            case FREEZE -> fresh && copy.role == Role.OWNING ? copy.as(Role.LEAVING, message.move) : copy;
            case ADOPT ->
                fresh && copy.role == Role.ABSENT
                        ? new Copy(
                                flaw == Flaw.WRITES_BEFORE_THE_SWITCH ? Role.ARRIVING : Role.ADOPTED,
                                message.move,
                                copy.ended,
                                message.end,
                                message.end)
                        : copy;
            case ACTIVATE -> role == Role.ADOPTED ? copy.as(Role.ARRIVING, copy.move) : copy;
            case RELEASE -> role == Role.LEAVING ? deleted : ended;
            case UNDO -> role == Role.LEAVING ? ended.as(Role.OWNING, 0) : role == Role.ADOPTED ? deleted : ended;
        };
    }
}
