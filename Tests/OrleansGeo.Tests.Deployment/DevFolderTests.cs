using OrleansGeo.Grains;
using OrleansGeo.Silo;

namespace OrleansGeo.Tests.Deployment;

/// <summary>The folders and values that <c>geo-silo dev</c> accepts.</summary>
public sealed class DevFolderTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-dev-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Folder_keeps_the_region_of_its_first_start()
    {
        DevCommand.Prepare(new(), _folder.FullName, "europe-west1");
        Assert.Equal("europe-west1", DevCommand.Prepare(new(), _folder.FullName, null).Region);
        Assert.Contains("has the region europe-west1", Refusal(new(), _folder.FullName, "us-east1"), StringComparison.Ordinal);
    }

    [Fact]
    public void Folder_with_other_files_is_left_alone()
    {
        var file = Path.Combine(_folder.FullName, "CURRENT");
        File.WriteAllText(file, "");
        Assert.Contains("give --data a new or empty folder", Refusal(new(), _folder.FullName, null), StringComparison.Ordinal);
        Assert.Contains("cannot be used", Refusal(new(), file, null), StringComparison.Ordinal);
        Assert.Single(_folder.GetFileSystemInfos());
    }

    [Fact]
    public void Invalid_value_creates_nothing()
    {
        var folder = Path.Combine(_folder.FullName, "new");
        Assert.StartsWith("--region", Refusal(new(), folder, "Far Away"), StringComparison.Ordinal);
        Assert.StartsWith("--http-port is 0", Refusal(new() { HttpPort = 0 }, folder, null), StringComparison.Ordinal);
        Assert.StartsWith("--data", Refusal(new(), "", null), StringComparison.Ordinal);
        Assert.Empty(_folder.GetFileSystemInfos());
    }

    private static string Refusal(SiloSettings ports, string folder, string? region) =>
        Assert.ThrowsAny<NodeRefusedException>(() => DevCommand.Prepare(ports, folder, region)).Message;
}
