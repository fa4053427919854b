import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;

/** Sends the requests of integration/mesh/clients/http-differential.test.ts with the JDK's client, which offers an upgrade to h2c. */
public final class HttpCalls {
  public static void main(String[] args) throws Exception {
    var client = HttpClient.newHttpClient();
    for (String line : new String(System.in.readAllBytes()).trim().split("\n")) {
      String[] words = line.split(" ");
      var body = BodyPublishers.ofByteArray(new byte[Integer.parseInt(words[2])]);
      var request = HttpRequest.newBuilder(URI.create(words[1])).method(words[0], body);
      for (int at = 3; at < words.length; at++) request.headers(words[at].split("="));
      var response = client.send(request.build(), BodyHandlers.ofString());
      String[] lines = (response.body() + "\n").split("\n", -1);
      System.out.printf(
          "%d %d %d %s %d%n",
          response.statusCode(),
          response.headers().firstValue("x-answer").orElse("").length(),
          response.headers().allValues("set-cookie").size(),
          lines[0],
          lines[1].length());
    }
  }
}
