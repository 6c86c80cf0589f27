/** Spring Cloud AWS in a blueprint that requires `files`. Nothing else is configured. */
import { expect, onTestFinished, test } from 'vitest'
import { missingMaven } from '../system/clients/maven.ts'
import { build } from '../system/clients/spring.ts'
import { bytesOf, md5 } from './client.ts'
import { FilesSite } from './site.ts'

const PHOTOS = `package com.example;

import io.awspring.cloud.s3.S3Template;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.*;

@SpringBootApplication
@RestController
public class Photos {
  private final S3Template s3;

  Photos(S3Template s3) {
    this.s3 = s3;
    if (!s3.bucketExists("photos")) s3.createBucket("photos");
  }

  public static void main(String[] args) {
    SpringApplication.run(Photos.class, args);
  }

  @PutMapping("/{name}")
  String upload(@PathVariable String name, InputStream body) {
    s3.upload("photos", name, body);
    return s3.createSignedGetURL("photos", name, Duration.ofMinutes(1)).toString();
  }

  @GetMapping("/{name}")
  byte[] download(@PathVariable String name) throws IOException {
    return s3.download("photos", name).getContentAsByteArray();
  }
}
`

const BLUEPRINT = `requires = ["http-routing", "files"]
[slices."com.example:photos:1.0"]
instances = 1
health = "/actuator/health"
start_timeout = "10m"
env = { AWS_EC2_METADATA_DISABLED = "true" }
[routing]
"/photos/*" = "photos"`

test.skipIf(missingMaven() !== undefined)('S3Template stores, reads and presigns', async () => {
  const dependencies = [
    'org.springframework.boot:spring-boot-starter-web',
    'org.springframework.boot:spring-boot-starter-actuator',
    'io.awspring.cloud:spring-cloud-aws-starter-s3:3.4.0',
  ]
  const jar = await build({ name: 'photos', dependencies, source: PHOTOS })
  const site = await FilesSite.openEmpty(['n1'])
  onTestFinished(() => site.close())
  await site.succeed('infra install files')
  await site.succeed(`deploy ${jar} --group com.example --artifact photos --version 1.0`)
  expect(await site.apply('album', BLUEPRINT)).toMatchObject({ exitCode: 0 })
  await site.routed('/photos/actuator/health')

  const body = bytesOf('photo', 6_000_000)
  const url = `${site.router('n1')}/photos/cat.jpg`
  const presigned = await (await fetch(url, { method: 'PUT', body })).text()
  expect(presigned).toContain(`${site.endpoint('n1')}/photos/cat.jpg?`)
  for (const each of [url, presigned])
    expect(md5(await (await fetch(each)).bytes())).toBe(md5(body))
  expect(await site.succeed('files list')).toMatch(/album +photos +1 +5\.7 MB/)
})
