using System.Runtime.InteropServices;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>Handles errors of the C API: strings that the caller must free. Their beginning tells the kind of error.</summary>
internal static unsafe class RocksDbError
{
    /// <summary>Returns the error text and frees it; null if there was no error.</summary>
    internal static string? Take(byte* error)
    {
        if (error is null)
        {
            return null;
        }

        var text = Marshal.PtrToStringUTF8((nint)error) ?? "";
        RocksDbNative.Free(error);
        return text;
    }

    /// <summary>True if stored bytes are wrong, or if the disk cannot read them.</summary>
    internal static bool IsDamage(string text) => text.StartsWith("Corruption", StringComparison.Ordinal) || IsUnreadable(text);

    /// <summary>True for the kinds of <see cref="IsDamage"/> that a valid table cannot cause, however it is used.</summary>
    internal static bool IsDamagedTable(string text) => IsUnreadable(text)
        || text.Contains("checksum mismatch", StringComparison.Ordinal) || text.Contains("Bad table magic", StringComparison.Ordinal);

    internal static bool IsManifestMissing(string text) =>
        text.Contains("No such file", StringComparison.Ordinal) && text.Contains("MANIFEST-", StringComparison.Ordinal);

    internal static bool IsDiskFull(string text) =>
        text.StartsWith("IO error", StringComparison.Ordinal) && text.Contains("No space left on device", StringComparison.Ordinal);

    internal static bool IsLocked(string text) =>
        text.StartsWith("IO error", StringComparison.Ordinal) && text.Contains("lock", StringComparison.OrdinalIgnoreCase)
        && text.Contains("LOCK", StringComparison.Ordinal);

    internal static bool IsUnknownCompression(string text) =>
        text.StartsWith("Invalid argument", StringComparison.Ordinal) && text.Contains("not linked", StringComparison.Ordinal);

    private static bool IsUnreadable(string text) =>
        text.Contains("While pread", StringComparison.Ordinal) && text.Contains("Input/output error", StringComparison.Ordinal);
}
