<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <groupId>com.acme</groupId>
  <artifactId>place-order</artifactId>
  <version>1.0.0</version>

  <properties>
    <aether.url>http://127.0.0.1:8080</aether.url>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- Makes the jar reproducible, so that deploying it again is no conflict. -->
    <project.build.outputTimestamp>2027-01-01T00:00:00Z</project.build.outputTimestamp>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.aether</groupId>
      <artifactId>aether-slice</artifactId>
      <version>0.13.0</version>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <version>6.1.3</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <version>3.5.1</version>
        <configuration>
          <archive>
            <manifestEntries>
              <Slice-Class>com.acme.orders.PlaceOrder</Slice-Class>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.6.1</version>
      </plugin>
    </plugins>
  </build>

  <repositories>
    <repository>
      <id>aether</id>
      <url>${aether.url}/repository/public</url>
    </repository>
  </repositories>

  <distributionManagement>
    <repository>
      <id>aether</id>
      <url>${aether.url}/repository/releases</url>
    </repository>
    <snapshotRepository>
      <id>aether</id>
      <url>${aether.url}/repository/snapshots</url>
    </snapshotRepository>
  </distributionManagement>
</project>
