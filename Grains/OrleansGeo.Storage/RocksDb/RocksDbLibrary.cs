using System.Reflection;
using System.Runtime.InteropServices;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>Loads the native library of RocksDB, which the NuGet package RocksDB contains for Linux, macOS and Windows.</summary>
internal static class RocksDbLibrary
{
    /// <summary>The names to try, in order. The package has a separate library for Linux with musl, such as Alpine.</summary>
    public static IReadOnlyList<string> DefaultNames { get; } = ["rocksdb", "rocksdb-musl"];

    private static readonly Lock s_gate = new();
    private static nint s_library;

    /// <summary>
    /// Loads the first library of the names that exists. Throws <see cref="StorageUnavailableException"/> if none does. The process uses
    /// the first loaded library until it ends.
    /// </summary>
    public static void Load(IReadOnlyList<string> names)
    {
        var library = Find(names);
        lock (s_gate)
        {
            if (s_library == 0)
            {
                s_library = library;
                NativeLibrary.SetDllImportResolver(typeof(RocksDbLibrary).Assembly, Resolve);
                NativeHeapTrimmer.Start();
            }
        }
    }

    private static nint Find(IReadOnlyList<string> names)
    {
        foreach (var name in names)
        {
            if (NativeLibrary.TryLoad(name, typeof(RocksDbLibrary).Assembly, null, out var library))
            {
                return library;
            }
        }

        throw new StorageUnavailableException(
            $"RocksDB's native library cannot be loaded on {RuntimeInformation.RuntimeIdentifier} (tried {string.Join(", ", names)}). "
            + "Copy the folder runtimes beside the program, or run it on Linux, macOS or Windows with an x64 or arm64 processor.");
    }

    private static nint Resolve(string name, Assembly assembly, DllImportSearchPath? path) =>
        string.Equals(name, RocksDbNative.Library, StringComparison.Ordinal) ? s_library : 0;
}
