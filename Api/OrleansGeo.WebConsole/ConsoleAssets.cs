using System.Reflection;
using System.Security.Cryptography;

namespace OrleansGeo.WebConsole;

/// <summary>The files that are embedded in the console.</summary>
internal static class ConsoleAssets
{
    private static readonly Assembly s_assembly = typeof(ConsoleAssets).Assembly;

    private static readonly Dictionary<string, string> s_types = new(StringComparer.Ordinal)
    {
        [".css"] = "text/css; charset=utf-8",
        [".js"] = "text/javascript; charset=utf-8",
        [".svg"] = "image/svg+xml",
    };

    /// <summary>Changes with every build, so that browsers load the current files.</summary>
    public static string Version { get; } =
        Convert.ToHexStringLower(SHA256.HashData(s_assembly.ManifestModule.ModuleVersionId.ToByteArray()))[..12];

    /// <summary>The files that browsers load, with their media types.</summary>
    public static IEnumerable<(string Name, string Type)> Served =>
        s_assembly.GetManifestResourceNames().Where(static name => s_types.ContainsKey(Path.GetExtension(name)))
            .Select(static name => (name, s_types[Path.GetExtension(name)]));

    public static byte[] Read(string name)
    {
        using var stream = s_assembly.GetManifestResourceStream(name)!;
        using var bytes = new MemoryStream();
        stream.CopyTo(bytes);
        return bytes.ToArray();
    }
}
