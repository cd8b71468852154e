package io.millrace.query;

import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A compiled regular expression that backtracks within a budget. java.util.regex would use the thread's stack for that, and can loop without a
 * chance to count. One thread.
 */
final class Regex {

    /** What an instruction does with its operand. Jumps are relative, so that code can be copied. */
    enum Op {
        /** Takes a code point of the set. */
        CHARACTER,
        /** Goes on, and jumps if that fails. */
        PREFER_NEXT,
        /** Jumps, and goes on if that fails. */
        PREFER_JUMP,
        JUMP,
        /** Stores the position in a slot. */
        SAVE,
        /** Skips the next instruction if the position is still that of a slot, which ends a loop that takes nothing. */
        SKIP_IF_STILL,
        /** Takes the text of a group again. */
        BACK_REFERENCE,
        /** Requires the position that the letter of its escape sequence names, or the start or end of a line. */
        ANCHOR,
        /** These five run so many instructions, the last of which is ACCEPT, without going back into them later. */
        ATOMIC,
        AHEAD,
        NOT_AHEAD,
        BEHIND,
        NOT_BEHIND,
        ACCEPT
    }

    /** Only CHARACTER has a set, and only BACK_REFERENCE can ignore letter case. */
    record Instruction(Op op, int operand, IntPredicate set, boolean ignoreCase) {

        Instruction(Op op, int operand) {
            this(op, operand, codePoint -> false, false);
        }
    }

    /** A group that captures; its start and end are in that slot and the next. The name is null of JSON if it has none. */
    record Group(Object name, int slot) {}

    private static final int UNSET = -1;
    private static final int ANYWHERE = -1;

    private final List<Instruction> code;
    private final List<Group> groups;
    private final boolean skipsEmpty;
    private final Budget budget;
    private final int[] slots;

    /** Pairs: an instruction and a position to go on from, or the complement of a slot and its earlier value. */
    private int[] stack = new int[0];

    private int size;
    private String text = "";

    /** @param code whose slots 0 and 1 have the whole match */
    Regex(List<Instruction> code, List<Group> groups, int slotCount, boolean skipsEmpty, Budget budget) {
        this.code = code;
        this.groups = groups;
        this.skipsEmpty = skipsEmpty;
        this.budget = budget;
        this.slots = new int[slotCount];
    }

    List<Group> groups() {
        return groups;
    }

    /** The slots of the first match from a position on, in UTF-16 units and -1 for a group that took no part; null: there is none. */
    int @Nullable [] find(String input, int from) {
        text = input;
        size = 0;
        budget.step(slots.length);
        Arrays.fill(slots, UNSET);
        for (int start = from; start <= text.length(); start = after(text, start)) {
            slots[0] = start;
            slots[1] = run(0, start, ANYWHERE);
            if (slots[1] >= 0) {
                return slots.clone();
            }
        }
        return null;
    }

    /** The position behind the code point at this one. */
    static int after(String text, int position) {
        return position + (position < text.length() ? Character.charCount(text.codePointAt(position)) : 1);
    }

    /** Where the match of the code from {@code first} on ends, or -1, in which case the slots are as before. */
    private int run(int first, int start, int requiredEnd) {
        int base = size;
        int next = first;
        int at = start;
        while (true) {
            budget.step(1);
            Instruction instruction = code.get(next++);
            int operand = instruction.operand;
            switch (instruction.op) {
                case CHARACTER ->
                    at = at < text.length() && instruction.set.test(text.codePointAt(at)) ? after(text, at) : -1;
                case PREFER_NEXT -> push(next + operand, at);
                case PREFER_JUMP -> {
                    push(next, at);
                    next += operand;
                }
                case JUMP -> next += operand;
                case SAVE -> {
                    push(~operand, slots[operand]);
                    slots[operand] = at;
                }
                case SKIP_IF_STILL -> next += slots[operand] == at ? 1 : 0;
                case BACK_REFERENCE -> at = repeated(operand, at, instruction.ignoreCase);
                case ANCHOR -> at = isAt(operand, at) ? at : -1;
                case ATOMIC, AHEAD, NOT_AHEAD, BEHIND, NOT_BEHIND -> {
                    at = look(instruction, next, at);
                    next += operand;
                }
                case ACCEPT -> {
                    boolean isUnwanted = first == 0 && skipsEmpty && at == start;
                    if (!isUnwanted && (requiredEnd == ANYWHERE || at == requiredEnd)) {
                        return at;
                    }
                    at = -1;
                }
            }
            while (at < 0) {
                if (size == base) {
                    return -1;
                }
                size -= 2;
                if (stack[size] < 0) {
                    slots[~stack[size]] = stack[size + 1];
                } else {
                    next = stack[size];
                    at = stack[size + 1];
                }
            }
        }
    }

    private int look(Instruction instruction, int first, int at) {
        budget.enter();
        int base = size;
        int end = -1;
        if (instruction.op == Op.BEHIND || instruction.op == Op.NOT_BEHIND) {
            // Such code has no loop, so it takes at most one code point for each instruction.
            for (int start = at; end < 0 && start >= Math.max(0, at - 2 * instruction.operand); start--) {
                end = run(first, start, at);
            }
        } else {
            end = run(first, at, ANYWHERE);
        }
        dropChoices(base);
        budget.leave();
        return switch (instruction.op) {
            case ATOMIC -> end;
            case NOT_AHEAD, NOT_BEHIND -> end < 0 ? at : -1;
            default -> end < 0 ? -1 : at;
        };
    }

    /** Keeps only what restores slots. */
    private void dropChoices(int base) {
        budget.step((size - base) / 2);
        int kept = base;
        for (int i = base; i < size; i += 2) {
            if (stack[i] < 0) {
                stack[kept++] = stack[i];
                stack[kept++] = stack[i + 1];
            }
        }
        size = kept;
    }

    private void push(int what, int value) {
        if (size == stack.length) {
            int length = Math.max(Long.SIZE, 2 * size);
            budget.allocate((long) Integer.BYTES * length);
            stack = Arrays.copyOf(stack, length);
        }
        stack[size++] = what;
        stack[size++] = value;
    }

    private int repeated(int slot, int at, boolean ignoreCase) {
        int length = slots[slot + 1] - slots[slot];
        if (slots[slot + 1] == UNSET || length < 0) {
            return -1;
        }
        budget.step(length);
        return text.regionMatches(ignoreCase, at, text, slots[slot], length) ? at + length : -1;
    }

    private boolean isAt(int anchor, int at) {
        int length = text.length();
        return switch (anchor) {
            case 'A' -> at == 0;
            case 'z' -> at == length;
            case 'Z' -> at == length || (at == length - 1 && text.charAt(at) == '\n');
            case '^' -> at == 0 || (at < length && text.charAt(at - 1) == '\n');
            case '$' -> at == length || text.charAt(at) == '\n';
            default -> {
                boolean wordBefore = at > 0 && CharacterSets.isWord(text.codePointBefore(at));
                boolean wordAfter = at < length && CharacterSets.isWord(text.codePointAt(at));
                yield (wordBefore != wordAfter) == (anchor == 'b');
            }
        };
    }
}
