<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>sigil</groupId>
  <artifactId>client-java-spiffe</artifactId>
  <version>0</version>
  <dependencies>
    <dependency>
      <groupId>io.spiffe</groupId>
      <artifactId>java-spiffe-core</artifactId>
      <version>0.8.12</version>
    </dependency>
    <dependency>
      <groupId>io.spiffe</groupId>
      <artifactId>grpc-netty-linux</artifactId>
      <version>0.8.12</version>
    </dependency>
  </dependencies>
</project>
