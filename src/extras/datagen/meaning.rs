//! What the name of a field says about its values.

use fake::Fake;
use fake::faker::{address, barcode, company, creditcard, internet, job, lorem, name, phone_number};
use kt_schemas::blueprint::ONE;
use rand::RngExt;
use rand::seq::IndexedRandom;

use crate::Random;
use crate::numbers::Span;

pub type Invent = fn(&mut Random) -> String;

#[derive(Clone, Copy, Debug)]
pub enum Meaning {
    Text(Invent),
    Number(Span),
    Uuid,
    /// That of the record.
    Time,
    Birth,
}

const fn number(min: i128, max: i128, decimals: u32) -> Meaning {
    Meaning::Number(Span {
        min: min * ONE,
        max: max * ONE,
        step: ONE / 10_i128.pow(decimals),
    })
}

fn one_of(random: &mut Random, words: &[&str]) -> String {
    words.choose(random).copied().unwrap_or_default().to_owned()
}

pub fn word(random: &mut Random) -> String {
    lorem::en::Word().fake_with_rng(random)
}

/// Below a domain that is reserved for examples.
fn host(random: &mut Random) -> String {
    format!("{}.example.com", word(random))
}

fn email(random: &mut Random) -> String {
    let mut user: String = internet::en::Username().fake_with_rng(random);
    user.retain(|letter| letter.is_ascii_alphanumeric() || letter == '_');
    format!("{user}@example.{}", one_of(random, &["com", "net", "org"]))
}

fn product(random: &mut Random) -> String {
    let material = one_of(
        random,
        &["Oak", "Steel", "Linen", "Glass", "Bamboo", "Copper", "Cork", "Stone"],
    );
    format!(
        "{material} {}",
        one_of(
            random,
            &["lamp", "chair", "bowl", "shelf", "tray", "basket", "vase", "clock"]
        )
    )
}

fn known(words: &str) -> Option<Meaning> {
    use Meaning::Text;
    Some(match words {
        "firstname" | "givenname" | "forename" => Text(|r| name::en::FirstName().fake_with_rng(r)),
        "lastname" | "familyname" | "surname" => Text(|r| name::en::LastName().fake_with_rng(r)),
        "name" | "fullname" | "customer" | "author" | "owner" | "recipient" => {
            Text(|r| name::en::Name().fake_with_rng(r))
        }
        "user" | "username" | "login" | "nickname" => Text(|r| internet::en::Username().fake_with_rng(r)),
        "email" | "mail" | "emailaddress" => Text(email),
        "phone" | "phonenumber" | "mobile" | "telephone" => Text(|r| phone_number::en::PhoneNumber().fake_with_rng(r)),
        "street" | "address" => Text(|r| {
            format!(
                "{} {}",
                r.random_range(1..200),
                address::en::StreetName().fake_with_rng::<String, _>(r)
            )
        }),
        "city" | "town" => Text(|r| address::en::CityName().fake_with_rng(r)),
        "province" | "region" | "addressstate" => Text(|r| address::en::StateName().fake_with_rng(r)),
        "zip" | "zipcode" | "postcode" | "postalcode" => Text(|r| r.random_range(10_000..100_000).to_string()),
        "country" => Text(|r| address::en::CountryName().fake_with_rng(r)),
        "countrycode" => Text(|r| address::en::CountryCode().fake_with_rng(r)),
        "timezone" => Text(|r| address::en::TimeZone().fake_with_rng(r)),
        "company" | "organization" | "vendor" | "merchant" | "supplier" | "brand" => {
            Text(|r| company::en::CompanyName().fake_with_rng(r))
        }
        "job" | "jobtitle" | "occupation" => Text(|r| job::en::Title().fake_with_rng(r)),
        "product" | "item" | "article" => Text(product),
        "title" | "subject" => Text(|r| company::en::CatchPhrase().fake_with_rng(r)),
        "description" | "comment" | "note" | "message" | "text" | "body" | "reason" => {
            Text(|r| lorem::en::Sentence(3..9).fake_with_rng(r))
        }
        "currency" | "currencycode" => Text(|r| one_of(r, &["USD", "EUR", "GBP", "JPY", "CHF", "INR"])),
        "language" | "lang" | "locale" => Text(|r| one_of(r, &["en", "de", "fr", "es", "ja", "pt"])),
        "color" | "colour" => Text(|r| one_of(r, &["red", "green", "blue", "black", "white", "yellow"])),
        "status" | "state" => Text(|r| one_of(r, &["new", "pending", "active", "done", "cancelled"])),
        "card" | "cardnumber" => Text(|r| creditcard::en::CreditCardNumber().fake_with_rng(r)),
        "isbn" => Text(|r| barcode::en::Isbn13().fake_with_rng(r)),
        "sku" => Text(|r| format!("SKU-{:05}", r.random_range(0..100_000))),
        "url" | "uri" | "iri" | "link" | "website" | "referrer" => Text(|r| format!("https://{}/{}", host(r), word(r))),
        "path" | "page" => Text(|r| format!("/{}/{}", word(r), word(r))),
        "host" | "hostname" | "domain" => Text(host),
        "ip" | "ipv4" | "ipaddress" => Text(|r| internet::en::IPv4().fake_with_rng(r)),
        "ipv6" => Text(|r| internet::en::IPv6().fake_with_rng(r)),
        "useragent" => Text(|r| internet::en::UserAgent().fake_with_rng(r)),
        "uuid" | "guid" | "traceid" | "requestid" | "correlationid" | "sessionid" | "eventid" => Meaning::Uuid,
        "at" | "ts" | "time" | "timestamp" | "date" | "datetime" | "created" | "updated" => Meaning::Time,
        "birth" | "birthday" | "birthdate" | "dob" | "born" => Meaning::Birth,
        "id" => number(1, 100_000, 0),
        "price" | "amount" | "total" | "cost" | "balance" | "fee" => number(1, 500, 2),
        "cents" => number(100, 50_000, 0),
        "quantity" | "qty" | "count" => number(1, 10, 0),
        "age" => number(18, 90, 0),
        "year" => number(1990, 2030, 0),
        "month" => number(1, 12, 0),
        // Every month has these.
        "day" => number(1, 28, 0),
        "hour" => number(0, 23, 0),
        "minute" | "second" => number(0, 59, 0),
        "rating" | "stars" | "version" => number(1, 5, 0),
        "percent" | "percentage" | "score" | "humidity" => number(0, 100, 1),
        "temperature" => number(-10, 40, 1),
        "lat" | "latitude" => number(-90, 90, 5),
        "lon" | "lng" | "longitude" => number(-180, 180, 5),
        "port" => number(1024, 65_535, 0),
        _ => return None,
    })
}

/// `billingEmail` and `BILLING_EMAIL` are `billing` and `email`.
fn words(name: &str) -> Vec<String> {
    let (mut spaced, mut follows_small) = (String::new(), false);
    for letter in name.chars() {
        if letter.is_uppercase() && follows_small {
            spaced.push(' ');
        }
        follows_small = letter.is_lowercase();
        spaced.push(if letter.is_alphanumeric() {
            letter.to_ascii_lowercase()
        } else {
            ' '
        });
    }
    spaced.split_whitespace().map(str::to_owned).collect()
}

/// The last words count. `around` is the name of the object that has the field.
pub fn of(name: &str, around: &str) -> Option<Meaning> {
    // The day in a date of birth is no birthday.
    if name == "day" {
        return known(name);
    }

    let mut all = words(around);
    all.extend(words(name));
    let (last, before) = (all.pop()?, all.pop().unwrap_or_default());
    let any_number = |word: &str| known(word).or_else(|| known(word.strip_suffix('s')?));
    // The name of a city is no person's.
    let named = || any_number(&before).filter(|thing| last == "name" && matches!(thing, Meaning::Text(_)));
    known(&format!("{before}{last}"))
        .or_else(named)
        .or_else(|| any_number(&last))
}
