using OrleansGeo.Tests.Orleans.Clustering;

namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>A version of the program <c>geo-silo</c>, and the environment variables that it needs on this machine.</summary>
internal sealed record SiloVersion(string Program, IReadOnlyDictionary<string, string> Environment)
{
    /// <summary>The version that these tests belong to.</summary>
    public static SiloVersion Current { get; } = new(GeoSiloProcess.Program, new Dictionary<string, string>());

    /// <summary>Returns this version with one more environment variable.</summary>
    public SiloVersion With(string name, string value) =>
        this with { Environment = new Dictionary<string, string>(Environment) { [name] = value } };
}
