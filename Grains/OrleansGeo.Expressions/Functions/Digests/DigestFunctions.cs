using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>The digests of PostgreSQL, and the digests and random bytes of its extension pgcrypto.</summary>
internal static class DigestFunctions
{
    private const int RandomBytesMax = 1024;

    private static readonly string[] s_otherAlgorithms =
        ["blake2", "md4", "md5-", "rmd", "ripemd", "sha-", "sha2-", "sha3", "sha512-", "shake", "sm3"];

    private static readonly string[] s_otherFunctions =
    [
        "armor", "crypt", "dearmor", "decrypt", "decrypt_iv", "encrypt", "encrypt_iv", "gen_salt", "pgp_armor_headers", "pgp_key_id",
        "pgp_pub_decrypt", "pgp_pub_decrypt_bytea", "pgp_pub_encrypt", "pgp_pub_encrypt_bytea", "pgp_sym_decrypt", "pgp_sym_decrypt_bytea",
        "pgp_sym_encrypt", "pgp_sym_encrypt_bytea",
    ];

    public static void AddTo(FunctionCatalog catalog)
    {
        var (bytea, text) = (SqlType.Bytea, SqlType.Text);
        foreach (var name in (string[])["sha224", "sha384", "sha512"])
        {
            catalog.Add(name, [bytea], bytea, call => SqlValue.Bytea(Find(name).Hash(call[0].AsBytes)));
        }

        foreach (var type in (SqlType[])[bytea, text])
        {
            catalog.AddOfExtension("digest", [type, text], bytea,
                static call => SqlValue.Bytea(Find(call[1].AsText).Hash(BytesOf(call[0]))));
            catalog.AddOfExtension("hmac", [type, type, text], bytea, Hmac);
        }

        catalog.AddOfExtension("gen_random_bytes", [SqlType.Integer], bytea, RandomBytes, FunctionTraits.Volatile);
    }

    /// <summary>Tells whether a name, with or without the schema public, is that of a function of pgcrypto that is missing.</summary>
    public static bool IsMissing(string name) => s_otherFunctions.Any(other => name == other || name == $"public.{other}");

    /// <summary>Returns a hash function by its name, and the size of its blocks.</summary>
    [SuppressMessage("Security", "CA5350", Justification = "The caller asks for SHA-1 by name.")]
    [SuppressMessage("Security", "CA5351", Justification = "The caller asks for MD5 by name.")]
    public static (Func<byte[], byte[]> Hash, int BlockBytes) Find(string name) => name.ToLowerInvariant() switch
    {
        "md5" => (MD5.HashData, 64),
        "sha1" => (SHA1.HashData, 64),
        "sha224" => (Sha224.HashData, 64),
        "sha256" => (SHA256.HashData, 64),
        "sha384" => (SHA384.HashData, 128),
        "sha512" => (SHA512.HashData, 128),
        var other when s_otherAlgorithms.Any(start => other.StartsWith(start, StringComparison.Ordinal)) =>
            throw SqlException.Unsupported($"the hash algorithm {ValueLimits.Excerpt(name)}"),
        _ => throw new SqlException(SqlStates.InvalidParameterValue, $"there is no hash algorithm \"{ValueLimits.Excerpt(name)}\""),
    };

    private static byte[] BytesOf(SqlValue value) => value.Reference as byte[] ?? Encoding.UTF8.GetBytes(value.AsText);

    // RFC 2104. The classes of .NET do not cover SHA-224.
    private static SqlValue Hmac(Invocation call)
    {
        var ((hash, blockBytes), key) = (Find(call[2].AsText), BytesOf(call[1]));
        key = key.Length > blockBytes ? hash(key) : key;
        Array.Resize(ref key, blockBytes);
        var inner = hash([.. key.Select(static one => (byte)(one ^ 0x36)), .. BytesOf(call[0])]);
        return SqlValue.Bytea(hash([.. key.Select(static one => (byte)(one ^ 0x5c)), .. inner]));
    }

    private static SqlValue RandomBytes(Invocation call)
    {
        var count = call[0].AsInt64;
        if (count is < 1 or > RandomBytesMax)
        {
            throw new SqlException(SqlStates.ExternalRoutineFailed, $"gen_random_bytes returns 1 to {RandomBytesMax} bytes");
        }

        var bytes = new byte[count];
        SystemFunctions.FillUnpredictably(bytes, call.Context);
        return SqlValue.Bytea(bytes);
    }
}
