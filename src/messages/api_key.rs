//! The macro that defines API keys.

/// Defines an API key for each pair of request and response.
macro_rules! apis {
    ($($api:ident = $key:literal: $request:ident, $response:ident;)*) => {
        use crate::{HeaderVersion, Message, Request, VersionRange};

        /// The number of an API.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(i16)]
        pub enum ApiKey {
            $($api = $key,)*
        }

        impl TryFrom<i16> for ApiKey {
            type Error = ();

            fn try_from(key: i16) -> Result<Self, ()> {
                match key {
                    $($key => Ok(Self::$api),)*
                    _ => Err(()),
                }
            }
        }

        impl ApiKey {
            pub const fn versions(self) -> VersionRange {
                match self {
                    $(Self::$api => $request::VERSIONS,)*
                }
            }

            /// The field tables of the request and of the response.
            #[doc(hidden)]
            pub fn schemas(self) -> [crate::schema::Schema; 2] {
                match self {
                    $(Self::$api => [$request::SCHEMA, $response::SCHEMA],)*
                }
            }

            pub const fn request_header_version(self, version: i16) -> i16 {
                if self.is_flexible(version) { 2 } else { 1 }
            }

            /// For ApiVersions it is always 0, so that a client can read the response before it knows which versions
            /// the broker supports (KIP-511).
            pub const fn response_header_version(self, version: i16) -> i16 {
                if self.is_flexible(version) && !matches!(self, Self::ApiVersions) { 1 } else { 0 }
            }

            /// A request and its response become flexible in the same version.
            const fn is_flexible(self, version: i16) -> bool {
                let since = match self {
                    $(Self::$api => const { $request::SCHEMA.flexible_since },)*
                };
                matches!(since, Some(since) if version >= since)
            }
        }

        #[cfg(test)]
        pub const CODECS: &[crate::tests::Codec] = &[
            $(crate::tests::Codec::of::<$request>(), crate::tests::Codec::of::<$response>(),)*
        ];

        $(impl Request for $request {
            const KEY: i16 = $key;
            type Response = $response;
        }

        impl HeaderVersion for $request {
            fn header_version(version: i16) -> i16 {
                ApiKey::$api.request_header_version(version)
            }
        }

        impl HeaderVersion for $response {
            fn header_version(version: i16) -> i16 {
                ApiKey::$api.response_header_version(version)
            }
        })*
    };
}
