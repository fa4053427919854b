import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.MethodDescriptor;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.ClientCalls;
import io.grpc.util.AdvancedTlsX509TrustManager;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.InputStream;

/** Calls gRPC health at an address over mTLS, with svid.pem, svid.key and bundle.pem of its folder. */
public final class TlsCall implements MethodDescriptor.Marshaller<String> {
  public static void main(String[] args) throws Exception {
    var trust =
        AdvancedTlsX509TrustManager.newBuilder()
            .setVerification(AdvancedTlsX509TrustManager.Verification.CERTIFICATE_ONLY_VERIFICATION)
            .build();
    trust.updateTrustCredentials(new File("bundle.pem"));
    var credentials =
        TlsChannelCredentials.newBuilder()
            .keyManager(new File("svid.pem"), new File("svid.key"))
            .trustManager(trust)
            .build();
    var check =
        MethodDescriptor.newBuilder(new TlsCall(), new TlsCall())
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("grpc.health.v1.Health/Check")
            .build();
    var channel = Grpc.newChannelBuilder(args[0], credentials).build();
    System.out.print(ClientCalls.blockingUnaryCall(channel, check, CallOptions.DEFAULT, ""));
    System.exit(0);
  }

  @Override
  public InputStream stream(String empty) {
    return new ByteArrayInputStream(new byte[0]);
  }

  /** The answer is field 1 with the value 1. */
  @Override
  public String parse(InputStream stream) {
    try {
      return java.util.Arrays.equals(stream.readAllBytes(), new byte[] {8, 1}) ? "SERVING" : "other";
    } catch (java.io.IOException error) {
      throw new java.io.UncheckedIOException(error);
    }
  }
}
