/** Creates keys and certificate requests, and checks the certificates that come back. */
import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  X509Certificate,
} from 'node:crypto'
import { createSecureContext } from 'node:tls'
import {
  Attribute,
  CertificationRequest,
  Extension,
  Extensions,
  GeneralName,
  GeneralNames,
  id_SubjectAltName,
  PublicKeyInfo,
  RelativeDistinguishedNames,
} from 'pkijs'
import { extractCertificates } from '../../base/pem.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256' }
const EXTENSION_REQUEST = '1.2.840.113549.1.9.14'
const DNS_NAME = 2
/** An empty subject in DER. A common name could not hold a host of more than 64 characters. */
const NO_SUBJECT = Uint8Array.of(0x30, 0)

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
  const names = new GeneralNames({ names: [new GeneralName({ type: DNS_NAME, value: host })] })
  const extnValue = names.toSchema().toBER()
  const extensions = new Extensions({
    extensions: [new Extension({ extnID: id_SubjectAltName, critical: true, extnValue })],
  })
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'der' })
  const request = new CertificationRequest({
    subject: RelativeDistinguishedNames.fromBER(NO_SUBJECT),
    subjectPublicKeyInfo: PublicKeyInfo.fromBER(publicKey),
    attributes: [new Attribute({ type: EXTENSION_REQUEST, values: [extensions.toSchema()] })],
  })
  await request.sign(createPrivateKey(key).toCryptoKey(ALGORITHM, false, ['sign']), 'SHA-256')
  return Buffer.from(request.toSchema().toBER())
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
