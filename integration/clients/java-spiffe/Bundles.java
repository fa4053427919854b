import io.spiffe.spiffeid.TrustDomain;
import io.spiffe.workloadapi.DefaultWorkloadApiClient;
import java.util.HashMap;
import java.util.Set;

/** Prints what java-spiffe fetches: the SPIFFE ID, the domains with roots, the domains with JWT keys. */
public final class Bundles {
  public static void main(String[] args) throws Exception {
    var options = DefaultWorkloadApiClient.ClientOptions.builder().spiffeSocketPath(args[0]).build();
    try (var client = DefaultWorkloadApiClient.newClient(options)) {
      System.out.println(client.fetchX509Context().getDefaultSvid().getSpiffeId());
      print(client.fetchX509Bundles().getBundles().keySet());
      var jwt = new HashMap<>(client.fetchJwtBundles().getBundles());
      jwt.values().removeIf(bundle -> bundle.getJwtAuthorities().isEmpty());
      print(jwt.keySet());
    }
  }

  private static void print(Set<TrustDomain> domains) {
    System.out.println(
        String.join(" ", domains.stream().map(TrustDomain::getName).sorted().toArray(String[]::new)));
  }
}
