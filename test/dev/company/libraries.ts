/** The Java sources of the sample. After a change, run `node test/dev/company/build-jars.ts`. */
import { join } from 'node:path'
import { ABOUT_LEDGER, LEDGER, LICENCE } from '../../console/sample.ts'

type Library = {
  readonly files: Readonly<Record<string, string>>
  readonly uses: readonly string[]
  /** Further elements of the POM. */
  readonly about: string
}

/** The groupId of the invented third-party libraries, which come through a proxy. */
export const THIRD_PARTY = 'org.example'

export const TEMPLATES = `${THIRD_PARTY}:templates`
export const MONEY = 'com.acme.commons:money'

const LOGGING = `${THIRD_PARTY}:logging`
const JSON_PARSER = `${THIRD_PARTY}:json`
const HTTP_CLIENT = `${THIRD_PARTY}:http-client`

const RENDER = `
  public static String render(String template, Object value) {
    return template.replace("{}", String.valueOf(value));
  }
`

const EVALUATE = `
  /** Also looks up the value as a system property. */
  public static String evaluate(String template, Object value) {
    return render(template, System.getProperty(String.valueOf(value)));
  }
`

const BOOK = `
  /** Adds an amount to an account. */
  public void book(String account, Money amount) {
    balances.merge(account, amount.cents(), Long::sum);
  }
`

const BOOK_ONCE = `
  private final Set<String> keys = new HashSet<>();

  /** Adds an amount to an account, unless the key was used before. */
  public void book(String key, String account, Money amount) {
    if (keys.add(key)) balances.merge(account, amount.cents(), Long::sum);
  }
`

const BALANCE = `
  public Money balance(String account) {
    return new Money(balances.getOrDefault(account, 0L), "EUR");
  }
`

const ACCOUNTS = `
  public Set<String> accounts() {
    return Set.copyOf(balances.keySet());
  }
`

/**
 * In build order. The ledger's 2.0.0 and the fix of `templates` each remove a method that `refunds`
 * calls and `checkout` does not. Both get a lower `json` than `http-client` asks for.
 */
export const SOURCES: Readonly<Record<string, Library>> = {
  [`${LOGGING}:2.0.0`]: thirdParty('Logging', []),
  [`${JSON_PARSER}:1.1.0`]: thirdParty('Json', []),
  [`${JSON_PARSER}:1.3.0`]: thirdParty('Json', []),
  [`${HTTP_CLIENT}:4.2.0`]: thirdParty('Http', [`${JSON_PARSER}:1.3.0`, `${LOGGING}:2.0.0`]),
  [`${TEMPLATES}:1.4.0`]: thirdParty('Templates', [`${JSON_PARSER}:1.1.0`], RENDER, EVALUATE),
  [`${TEMPLATES}:1.5.0`]: thirdParty('Templates', [`${JSON_PARSER}:1.3.0`], RENDER),
  [`${MONEY}:3.4.1`]: money('cents * factor'),
  [`${MONEY}:3.4.2`]: money('Math.multiplyExact(cents, factor)'),
  [`${LEDGER}:1.2.0`]: ledger(BOOK),
  [`${LEDGER}:1.9.3`]: ledger(BOOK, BALANCE),
  [`${LEDGER}:1.10.0`]: ledger(BOOK, BALANCE),
  [`${LEDGER}:2.0.0-rc1`]: ledger(BOOK_ONCE, BOOK, BALANCE),
  [`${LEDGER}:2.0.0`]: ledger(BOOK_ONCE, BALANCE),
  [`${LEDGER}:2.1.0`]: ledger(BOOK_ONCE, BALANCE, ACCOUNTS),
  'com.acme.shop:checkout:5.0.2': dependent('Checkout', '2.1.0', 'order, "sales", price', 'render'),
  'com.acme.shop:refunds:0.8': dependent('Refunds', '1.10.0', '"refunds", price', 'evaluate'),
  'com.acme.shop:refunds:0.9-SNAPSHOT': dependent(
    'Refunds',
    '1.10.0',
    '"sales", price.times(-1)',
    'evaluate',
  ),
}

export function prebuiltJarOf(coordinates: string): string {
  const [, artifactId, version] = coordinates.split(':')
  return join(import.meta.dirname, 'jars', `${artifactId}-${version}.jar`)
}

function thirdParty(name: string, uses: readonly string[], ...members: readonly string[]): Library {
  const packageName = `${THIRD_PARTY}.${name.toLowerCase()}`
  const source = `package ${packageName};

public final class ${name} {${members.join('')}}
`
  const about = `<description>An invented third-party library.</description>${LICENCE}`
  return { files: { [`${packageName.replaceAll('.', '/')}/${name}.java`]: source }, uses, about }
}

function money(product: string): Library {
  const source = `package com.acme.commons;

/** An amount in the smallest unit of its currency. */
public record Money(long cents, String currency) {
  public Money times(int factor) {
    return new Money(${product}, currency);
  }
}
`
  const about = `<description>Amounts, currencies and rounding.</description>${LICENCE}`
  return { files: { 'com/acme/commons/Money.java': source }, uses: [], about }
}

function ledger(...members: readonly string[]): Library {
  const source = `package com.acme.payments;

import com.acme.commons.Money;
import java.util.*;

/** Books payments. */
public final class LedgerClient {
  private final Map<String, Long> balances = new HashMap<>();
${members.join('')}}
`
  const uses = [`${MONEY}:3.4.1`, `${HTTP_CLIENT}:4.2.0`, `${LOGGING}:2.0.0`]
  return { files: { 'com/acme/payments/LedgerClient.java': source }, uses, about: ABOUT_LEDGER }
}

function dependent(
  name: string,
  ledgerVersion: string,
  bookArguments: string,
  templateMethod: string,
): Library {
  const source = `package com.acme.shop;

import com.acme.commons.Money;
import com.acme.payments.LedgerClient;
import org.example.templates.Templates;

public final class ${name} {
  private final LedgerClient ledger = new LedgerClient();

  public String complete(String order, Money price) {
    ledger.book(${bookArguments});
    return Templates.${templateMethod}("Order {} is complete.", order);
  }
}
`
  const uses = [`${LEDGER}:${ledgerVersion}`, `${TEMPLATES}:1.4.0`, `${MONEY}:3.4.1`]
  return { files: { [`com/acme/shop/${name}.java`]: source }, uses, about: '' }
}
