package coterie.cli.setup;

import coterie.config.InvalidSettingException;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.text.InvisibleCharacters;
import java.net.InetAddress;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A machine and the node that runs on it.
 *
 * @param name a DNS name, or an IP address without brackets
 */
record Host(NodeId id, String name, String zone) {

    private static final Pattern ARGUMENT = Pattern.compile("([^=]*)=([^/,]+)(?:/([^/,]*))?");
    private static final String LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?";
    private static final int MAX_NAME_LENGTH = 253;

    /** Parses {@code ID=HOST[/ZONE]}. */
    static Host parse(String argument) {
        Matcher parts = ARGUMENT.matcher(argument);
        if (!parts.matches()) {
            throw new InvalidSettingException("'" + argument + "' is not one ID=HOST[/ZONE]");
        }
        String zone =
                parts.group(3) == null ? "default" : InvisibleCharacters.strip(parts.group(3));
        if (!zone.matches("\\P{C}+") || zone.length() > Member.MAX_ZONE_LENGTH) {
            throw new InvalidSettingException(
                    "the zone in '%s' does not have 1 to %s printable characters"
                            .formatted(argument, Member.MAX_ZONE_LENGTH));
        }
        try {
            return new Host(
                    new NodeId(InvisibleCharacters.strip(parts.group(1))),
                    parseName(parts.group(2)),
                    zone);
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingException("'" + argument + "': " + e.getMessage());
        }
    }

    /** Accepts only what a certificate can name, which is also safe as a file name. */
    static String parseName(String text) {
        String name =
                InvisibleCharacters.strip(text)
                        .toLowerCase(Locale.ROOT)
                        .replaceFirst("^\\[(.*)]$", "$1");
        if (name.length() > MAX_NAME_LENGTH
                || !(isAddress(name)
                        ? isUnicast(name)
                        : name.matches(LABEL + "(\\." + LABEL + ")*"))) {
            throw new InvalidSettingException(
                    "'" + text + "' is not the DNS name or IP address of one host, without a port");
        }
        return name;
    }

    private static boolean isAddress(String name) {
        return name.matches("[0-9.]+|[0-9a-f]*:[0-9a-f:.]*");
    }

    private static boolean isUnicast(String name) {
        try {
            InetAddress address = InetAddress.ofLiteral(name);
            // Programs disagree on what 10.1 and 010.0.0.1 mean.
            return (name.contains(":") || address.getHostAddress().equals(name))
                    && !address.isAnyLocalAddress()
                    && !address.isMulticastAddress();
        } catch (IllegalArgumentException _) {
            return false;
        }
    }

    String subjectAlternativeName() {
        return (isAddress(name) ? "ip:" : "dns:") + name;
    }
}
