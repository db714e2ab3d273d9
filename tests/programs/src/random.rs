//! Seeded random input.

/// The number in an environment variable, or the default.
///
/// # Panics
/// When the variable is not a number.
pub fn count_from_env(variable: &str, default: u64) -> u64 {
    std::env::var(variable).map_or(default, |text| text.parse().expect("a number"))
}

/// Edits of the resources `a` to `d`. `$R` is one of them, and `$T` may also be a group, clone or tag.
const EDITS: [&str; 22] = [
    "resource delete $T",
    "resource delete $R",
    "resource delete $R $R",
    "resource create $R $AGENT",
    "resource group add g $R $R",
    "resource group add g $R",
    "resource group remove g $R",
    "resource clone $T",
    "resource unclone $T",
    "resource disable $T",
    "resource enable $T",
    "resource meta $T priority=1",
    "resource op add $R monitor interval=1h role=Stopped",
    "resource ban $T n1",
    "constraint order $T then $T kind=Optional",
    "constraint order set a b set c d",
    "constraint order set $R $R $R setoptions kind=Optional",
    "constraint colocation set $R $R $R",
    "constraint colocation add $T with $T",
    "constraint location $T rule defined x",
    "tag create t $R $R",
    "property set batch-limit=9",
];

/// An xorshift64* generator.
pub struct Random(u64);

impl Random {
    /// Creates a generator whose sequence depends only on `seed`.
    pub fn new(seed: u64) -> Self {
        Self((seed + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15))
    }

    /// Returns a number below `limit`.
    pub fn below(&mut self, limit: usize) -> usize {
        self.0 ^= self.0 >> 12;
        self.0 ^= self.0 << 25;
        self.0 ^= self.0 >> 27;
        usize::try_from(self.0.wrapping_mul(0x2545_f491_4f6c_dd1d) >> 33).expect("31 bits") % limit
    }

    /// Returns one of the choices.
    pub fn pick<'a>(&mut self, choices: &[&'a str]) -> &'a str {
        choices[self.below(choices.len())]
    }

    /// Five edits and a deletion. Some of them are invalid.
    pub fn edits(&mut self, agent: &str) -> Vec<String> {
        const IDS: [&str; 8] = ["a", "b", "c", "d", "g", "t", "a-clone", "g-clone"];
        let edit = |step| {
            let template = self.pick(if step < 5 { &EDITS } else { &EDITS[..3] });
            let args = template.split(' ').map(|word| match word {
                "$R" => self.pick(&IDS[..4]),
                "$T" => self.pick(&IDS),
                "$AGENT" => agent,
                word => word,
            });
            Vec::from_iter(args).join(" ")
        };
        (0..6).map(edit).collect()
    }

    /// A sample with a few tokens inserted, removed, repeated or damaged.
    pub fn mutation(&mut self, samples: &[&str], separator: &str) -> String {
        let known = Vec::from_iter(samples.iter().flat_map(|sample| sample.split(separator)));
        let mut tokens = Vec::from_iter(self.pick(samples).split(separator).map(str::to_owned));
        for _ in 0..=self.below(4) {
            let at = self.below(tokens.len());
            let end = tokens.len().min(at + 1 + self.below(4));
            match self.below(5) {
                0 => tokens.insert(at, self.pick(&known).to_owned()),
                1 => tokens[at..end].iter_mut().for_each(String::clear),
                2 => {
                    tokens[at] = (tokens[at..end].join(separator) + separator)
                        .repeat(1 << self.below(9))
                        .chars()
                        .take(5_000)
                        .collect()
                }
                3 => tokens[at] = tokens[at].chars().take(self.below(8)).collect(),
                _ => {
                    tokens[at] += self.pick(&[
                        "'",
                        "\"",
                        "é",
                        "\u{92}",
                        "-",
                        ":",
                        "=",
                        "<",
                        "99999999999999999999",
                    ])
                }
            }
        }
        tokens.join(separator)
    }
}
