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

    internal static bool IsCorruption(string text) => text.StartsWith("Corruption", StringComparison.Ordinal);

    internal static bool IsDiskFull(string text) =>
        text.StartsWith("IO error", StringComparison.Ordinal) && text.Contains("No space left on device", StringComparison.Ordinal);

    internal static bool IsLocked(string text) =>
        text.StartsWith("IO error", StringComparison.Ordinal) && text.Contains("lock", StringComparison.OrdinalIgnoreCase)
        && text.Contains("LOCK", StringComparison.Ordinal);

    internal static bool IsUnknownCompression(string text) =>
        text.StartsWith("Invalid argument", StringComparison.Ordinal) && text.Contains("not linked", StringComparison.Ordinal);
}
