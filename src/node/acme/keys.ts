/** Creates keys, certificate requests and challenge responses, and checks issued certificates. */
import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  hash,
  X509Certificate,
} from 'node:crypto'
import { createSecureContext } from 'node:tls'
import {
  Attribute,
  Certificate,
  CertificationRequest,
  Extension,
  Extensions,
  GeneralName,
  GeneralNames,
  id_SubjectAltName,
  PublicKeyInfo,
  RelativeDistinguishedNames,
} from 'pkijs'
import { DAY_MS } from '../../base/duration.ts'
import { extractCertificates } from '../../base/pem.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256' }
const EXTENSION_REQUEST = '1.2.840.113549.1.9.14'
const ACME_IDENTIFIER = '1.3.6.1.5.5.7.1.31'
const DNS_NAME = 2
const X509_V3 = 2
const OCTET_STRING = 4
const UTF8_STRING = 0x0c
const SEQUENCE = 0x30
const SET = 0x31
/** The attribute type `commonName` in DER. */
const COMMON_NAME = [6, 3, 0x55, 4, 3]
/** The limit of RFC 5280. A request for a longer host has an empty subject. */
const COMMON_NAME_LENGTH_MAX = 64

/** Size limit of a chain, which takes about 4 KB, and must fit into a control value. */
const CHAIN_BYTES_MAX = 48 * 1_024

/** Shortest usable validity. With less, the next order would follow at once. */
const VALIDITY_MS_MIN = 10_000

/** Returns a new private key in PEM format. */
export function newKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: ALGORITHM.namedCurve })
  return privateKey.export({ type: 'pkcs8', format: 'pem' })
}

/** Returns a PKCS #10 request for one host, in DER format. */
export async function createRequest(host: string, key: string): Promise<Buffer> {
  // Many company authorities refuse a request without a common name.
  const commonName = host.length <= COMMON_NAME_LENGTH_MAX ? host : undefined
  const extensions = new Extensions({ extensions: [hostExtension(host, commonName === undefined)] })
  const request = new CertificationRequest({
    subject: nameOf(commonName),
    subjectPublicKeyInfo: publicKeyOf(key),
    attributes: [new Attribute({ type: EXTENSION_REQUEST, values: [extensions.toSchema()] })],
  })
  await request.sign(signingKeyOf(key), 'SHA-256')
  return Buffer.from(request.toSchema().toBER())
}

/** Returns the self-signed certificate that answers a TLS-ALPN-01 challenge (RFC 8737). */
export async function createChallengeCertificate(host: string, keyAuthorization: string) {
  const key = newKey()
  const digest = hash('sha256', keyAuthorization, 'buffer')
  const extnValue = Uint8Array.of(OCTET_STRING, digest.length, ...digest).buffer
  const proof = new Extension({ extnID: ACME_IDENTIFIER, critical: true, extnValue })
  // Parsers reject a certificate whose issuer is empty.
  const name = nameOf('ACME')
  const certificate = new Certificate({
    version: X509_V3,
    subject: name,
    issuer: name,
    subjectPublicKeyInfo: publicKeyOf(key),
    extensions: [hostExtension(host, true), proof],
  })
  certificate.serialNumber.valueBlock.valueDec = 1
  certificate.notBefore.value = new Date(Date.now() - DAY_MS)
  certificate.notAfter.value = new Date(Date.now() + DAY_MS)
  await certificate.sign(signingKeyOf(key), 'SHA-256')
  return { chain: `${new X509Certificate(Buffer.from(certificate.toSchema().toBER()))}`, key }
}

function nameOf(commonName: string | undefined): RelativeDistinguishedNames {
  // All values are shorter than 128 bytes, so each length takes one byte.
  const der = (tag: number, value: readonly number[]) => [tag, value.length, ...value]
  const text = der(UTF8_STRING, [...Buffer.from(commonName ?? '')])
  const parts = commonName ? der(SET, der(SEQUENCE, [...COMMON_NAME, ...text])) : []
  return RelativeDistinguishedNames.fromBER(Uint8Array.from(der(SEQUENCE, parts)))
}

function hostExtension(host: string, critical: boolean): Extension {
  const names = new GeneralNames({ names: [new GeneralName({ type: DNS_NAME, value: host })] })
  const extnValue = names.toSchema().toBER()
  return new Extension({ extnID: id_SubjectAltName, critical, extnValue })
}

function publicKeyOf(key: string): PublicKeyInfo {
  return PublicKeyInfo.fromBER(createPublicKey(key).export({ type: 'spki', format: 'der' }))
}

function signingKeyOf(key: string) {
  return createPrivateKey(key).toCryptoKey(ALGORITHM, false, ['sign'])
}

/** Returns the chain in `pem` and its expiry, or why a router could not serve `host` with it. */
export function checkChain(
  pem: string,
  { host, key, nowMs }: { host: string; key: string; nowMs: number },
): Result<{ readonly chain: string; readonly untilMs: number }, string> {
  const chain = extractCertificates(pem)
  if (chain === undefined) return err('it is not in PEM format')
  if (chain.length > CHAIN_BYTES_MAX) return err('its chain is too long')
  try {
    const leaf = new X509Certificate(chain)
    if (!leaf.checkPrivateKey(createPrivateKey(key))) return err('it is for another key')
    if (leaf.checkHost(host) === undefined) return err('it is for another host')
    createSecureContext({ cert: chain, key })
    const untilMs = leaf.validToDate.getTime()
    if (untilMs - nowMs < VALIDITY_MS_MIN) return err(`it is valid only until ${leaf.validTo}`)
    return ok({ chain, untilMs })
  } catch (cause) {
    return err(errorMessage(cause))
  }
}
