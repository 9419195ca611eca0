using System.Text.RegularExpressions;

namespace OrleansGeo.Tests.Architecture;

public sealed partial class PublicTypeTests
{
    private static readonly string[] s_publicEngineTypes =
    [
        // For hosts that open the storage themselves, with GeoNodeOptions.
        "ClusterSeed", "ClusterVersion", "DetachedCursor", "IBackupLocation", "ISortedRunWriter", "IStorageEngine", "IStorageSnapshot",
        "Lane", "LogKeySpace", "MemoryDisk", "MemoryEngine", "NodeOptions", "NodeRecord", "NodeStorage", "PeerLimits",
        "RocksDbEngine", "RocksDbOptions", "ShortLivedKeySpace", "SortedRun", "StoragePart", "StorageSpace", "WriteBatch", "WriteKind",

        // In public members of the demo and of tests.
        "CutDirection", "RefusalReason", "WanConditions", "WanDelivery", "WanLink", "WanNetwork", "WanNode", "WanSide", "WanTopology",
    ];

    [Fact]
    public void Types_of_the_engine_are_internal()
    {
        var parts = Repository.Current.Projects.Where(static project => (string?)project.Xml.Descendants("PartOfPackage").FirstOrDefault()
            == "OrleansGeo.Grains").Select(static project => project.Folder + "/").ToList();
        var types = Repository.Current.Sources.Where(file => parts.Exists(part => file.Path.StartsWith(part, StringComparison.Ordinal)))
            .SelectMany(static file => PublicType().Matches(file.Text)).Select(static match => match.Groups[1].Value)
            .Where(static name => !name.EndsWith("Exception", StringComparison.Ordinal)).ToList();
        Expect.Nothing(types.Except(s_publicEngineTypes).Select(static name => $"{name} must be internal"));
        Expect.Nothing(s_publicEngineTypes.Except(types).Select(static name => $"{name} is listed, but is not public"));
    }

    [GeneratedRegex(@"(?m)^public [a-z ]+ ([A-Z]\w*)")]
    private static partial Regex PublicType();
}
