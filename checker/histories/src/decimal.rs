//! Decimal numbers of any size and precision. A double would make different numbers equal.

/// A number is written with an exponent if it would otherwise need more zeros than this beside its
/// significant digits.
const PADDING_MAX: i64 = 40;

/// The number of decimal places in the fraction that [`Decimal::fixed_point`] returns. This is the
/// most that a `u128` can hold.
pub(crate) const PLACES_MAX: usize = 38;

/// The number `±0.digits × 10^point`. Each number has exactly one representation.
#[derive(Default)]
pub(crate) struct Decimal {
    is_negative: bool,
    /// The significant digits, without leading or trailing zeros. Zero has none.
    digits: String,
    point: i64,
}

/// The reason why a text is not a [`Decimal`].
pub(crate) enum DecimalError {
    Syntax,
    /// The field is the error message.
    Range(String),
}

impl Decimal {
    /// Parses a number such as `-12`, `0.5` or `1.5e-3`.
    pub fn parse(text: &str) -> Result<Self, DecimalError> {
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let mantissa = unsigned(mantissa);
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let digits = [whole, fraction].concat();
        if !is_digits(&digits) || !is_digits(unsigned(exponent)) {
            return Err(DecimalError::Syntax);
        }
        let significant = digits.trim_start_matches('0');
        if significant.is_empty() {
            return Ok(Self::default());
        }
        let shift = significant.len() as i64 - fraction.len() as i64;
        let exponent = exponent.parse::<i64>().ok();
        let point = exponent.and_then(|exponent| exponent.checked_add(shift));
        let Some(point) = point.filter(|point| i32::try_from(*point).is_ok()) else {
            let message = format!("the exponent of {text} is out of range");
            return Err(DecimalError::Range(message));
        };
        Ok(Self {
            is_negative: text.starts_with('-'),
            digits: significant.trim_end_matches('0').to_owned(),
            point,
        })
    }

    /// Parses a number like [`parse`](Self::parse), but also accepts EDN's suffix `M`.
    pub fn parse_edn(text: &str) -> Result<Self, DecimalError> {
        Self::parse(text.strip_suffix('M').unwrap_or(text))
    }

    /// The number's canonical text, which has an exponent only if the number is huge or tiny.
    pub fn text(&self) -> String {
        let padding = (self.point - self.digits.len() as i64).max(-self.point);
        if padding <= PADDING_MAX {
            return self.text_without_exponent();
        }
        let (first, rest) = self.digits.split_at(1);
        let separator = if rest.is_empty() { "" } else { "." };
        let exponent = self.point - 1;
        format!("{}{first}{separator}{rest}e{exponent}", self.sign())
    }

    /// The number with all its zeros written out. The caller must know that they fit in memory.
    pub fn text_without_exponent(&self) -> String {
        let (sign, digits) = (self.sign(), &self.digits);
        let places = self.point.unsigned_abs() as usize;
        if digits.is_empty() {
            "0".to_owned()
        } else if self.point <= 0 {
            format!("{sign}0.{}{digits}", "0".repeat(places))
        } else if places < digits.len() {
            format!("{sign}{}.{}", &digits[..places], &digits[places..])
        } else {
            format!("{sign}{digits}{}", "0".repeat(places - digits.len()))
        }
    }

    pub fn is_negative(&self) -> bool {
        self.is_negative
    }

    /// The magnitude's integer part, saturating at `u64::MAX`, and its fraction in units of
    /// 10^-[`PLACES_MAX`]. Returns `None` if the number has more decimal places than that.
    pub fn fixed_point(&self) -> Option<(u64, u128)> {
        if self.digits.len() as i64 - self.point > PLACES_MAX as i64 {
            return None;
        }
        let digit = |place: i64| {
            let index = usize::try_from(place).ok();
            let digit = index.and_then(|index| self.digits.as_bytes().get(index));
            digit.map_or(0, |digit| digit - b'0')
        };
        let whole = (0..self.point).try_fold(0_u64, |whole, place| {
            whole.checked_mul(10)?.checked_add(digit(place).into())
        });
        let places = (self.point..).take(PLACES_MAX);
        let fraction = places.fold(0, |sum, place| 10 * sum + u128::from(digit(place)));
        Some((whole.unwrap_or(u64::MAX), fraction))
    }

    fn sign(&self) -> &'static str {
        if self.is_negative { "-" } else { "" }
    }
}

fn unsigned(text: &str) -> &str {
    text.strip_prefix(['+', '-']).unwrap_or(text)
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}
