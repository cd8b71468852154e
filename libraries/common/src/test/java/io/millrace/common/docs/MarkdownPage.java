package io.millrace.common.docs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A page in Markdown, without its code.
 *
 * @param text the page; each character of code is a space, so that lines keep their numbers
 * @param anchors names of the places that links may point to, as GitHub makes them of headings
 */
record MarkdownPage(String text, Set<String> anchors) {

    private static final Pattern FENCED =
            Pattern.compile("^ *(```|~~~).*?(^ *\\1|\\z)", Pattern.MULTILINE | Pattern.DOTALL);
    private static final Pattern INLINE = Pattern.compile("(`+)[^`].*?\\1", Pattern.DOTALL);
    private static final Pattern HEADING = Pattern.compile("^#{1,6} +(.+?) *#*$", Pattern.MULTILINE);
    private static final Pattern NAMED = Pattern.compile("<a (?:id|name)=\"([^\"]+)\"");
    private static final Pattern LINK =
            Pattern.compile("\\]\\(<?([^)\\s>]+)|^\\[[^\\]]+\\]: +<?([^\\s>]+)", Pattern.MULTILINE);

    static MarkdownPage read(Path file) throws IOException {
        String page = Files.readString(file);
        String prose = blank(FENCED, page);
        return new MarkdownPage(blank(INLINE, prose), anchors(page, prose));
    }

    /** What matches the pattern, by the number of its line. */
    Map<Integer, List<String>> find(Pattern pattern) {
        Map<Integer, List<String>> found = new HashMap<>();
        Matcher matcher = pattern.matcher(text);
        while (matcher.find()) {
            int line = 1
                    + (int) text.substring(0, matcher.start())
                            .chars()
                            .filter(c -> c == '\n')
                            .count();
            found.computeIfAbsent(line, any -> new ArrayList<>()).add(lastGroup(matcher));
        }
        return found;
    }

    /** Targets of links and images, by the number of their line. */
    Map<Integer, List<String>> links() {
        return find(LINK);
    }

    private static String lastGroup(MatchResult match) {
        for (int group = match.groupCount(); group > 0; group--) {
            if (match.group(group) != null) {
                return match.group(group);
            }
        }
        return match.group();
    }

    private static String blank(Pattern code, String page) {
        return code.matcher(page).replaceAll(match -> match.group().replaceAll("[^\n]", " "));
    }

    private static Set<String> anchors(String page, String prose) {
        Set<String> anchors = new HashSet<>();
        Matcher heading = HEADING.matcher(prose);
        while (heading.find()) {
            // From the page itself: names in headings are written as code.
            String slug = slug(page.substring(heading.start(1), heading.end(1)));
            String anchor = slug;
            for (int again = 1; !anchors.add(anchor); again++) {
                anchor = slug + "-" + again;
            }
        }
        NAMED.matcher(prose).results().forEach(name -> anchors.add(name.group(1)));
        return anchors;
    }

    private static String slug(String heading) {
        return heading.replaceAll("\\]\\([^)]*\\)", "")
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^\\p{L}\\p{N} _-]", "")
                .replace(' ', '-');
    }
}
