package coterie.client;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** The tests' name server. It resolves the names that a test registers to loopback. */
public final class SlowNames extends InetAddressResolverProvider {

    /** What each lookup of a name runs before it returns. */
    static final Map<String, Runnable> LOOKUPS = new ConcurrentHashMap<>();

    public SlowNames() {}

    @Override
    public InetAddressResolver get(Configuration configuration) {
        InetAddressResolver system = configuration.builtinResolver();
        return new InetAddressResolver() {
            @Override
            public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
                    throws UnknownHostException {
                Runnable lookup = LOOKUPS.get(host);
                if (lookup == null) {
                    return system.lookupByName(host, policy);
                }
                lookup.run();
                return Stream.of(InetAddress.getByAddress(host, new byte[] {127, 0, 0, 1}));
            }

            @Override
            public String lookupByAddress(byte[] address) throws UnknownHostException {
                return system.lookupByAddress(address);
            }
        };
    }

    @Override
    public String name() {
        return "slow names";
    }
}
