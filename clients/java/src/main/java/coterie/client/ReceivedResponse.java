package coterie.client;

import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLSession;

/**
 * An HTTP response, whichever kind of connection has carried it.
 *
 * @param entryHeaders those of one result in a multiplexed response. They are kept apart, because
 *     merging them with the common ones is costly
 */
record ReceivedResponse(
        HttpRequest request,
        int statusCode,
        HttpHeaders headers,
        Map<String, String> entryHeaders,
        InputStream body)
        implements HttpResponse<InputStream> {

    ReceivedResponse(HttpRequest request, int statusCode, HttpHeaders headers, InputStream body) {
        this(request, statusCode, headers, Map.of(), body);
    }

    @Override
    public HttpClient.Version version() {
        return HttpClient.Version.HTTP_1_1;
    }

    @Override
    public URI uri() {
        return request.uri();
    }

    @Override
    public Optional<HttpResponse<InputStream>> previousResponse() {
        return Optional.empty();
    }

    @Override
    public Optional<SSLSession> sslSession() {
        return Optional.empty();
    }
}
