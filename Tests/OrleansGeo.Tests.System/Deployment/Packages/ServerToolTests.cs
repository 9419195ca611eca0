using System.IO.Compression;
using OrleansGeo.Tests.Api.Demo;

namespace OrleansGeo.Tests.Deployment.Packages;

/// <summary>The package of the server alone, installed as a tool.</summary>
public sealed class InstalledServerFixture : IDisposable
{
    public InstalledServerFixture() => Packed.Run(EmptyFolder(), "dotnet", "tool", "install", "OrleansGeo.Silo", "--tool-path", "../tools");

    public PackedFixture Packed { get; } = new("Silo/OrleansGeo.Silo");

    public string Program => Packed.PathOf("tools/geo-silo");

    /// <summary>Creates a folder outside the repository.</summary>
    public string EmptyFolder() => Directory.CreateDirectory(Packed.PathOf(Path.GetRandomFileName())).FullName;

    public void Dispose() => Packed.Dispose();
}

/// <summary>The installed geo-silo needs no clone of the repository.</summary>
[Long]
public sealed class ServerToolTests(InstalledServerFixture server) : IClassFixture<InstalledServerFixture>
{
    [Fact]
    public void Package_has_RocksDB_for_other_processors_too()
    {
        using var package = ZipFile.OpenRead(Assert.Single(Directory.GetFiles(server.Packed.Packages, "*.nupkg")));
        using var dependencies = new StreamReader(package.GetEntry("tools/net11.0/any/OrleansGeo.Silo.deps.json")!.Open());
        var listed = dependencies.ReadToEnd();
        foreach (var library in new[] { "runtimes/linux-x64/native/librocksdb.so", "runtimes/linux-arm64/native/librocksdb.so" })
        {
            Assert.NotNull(package.GetEntry($"tools/net11.0/any/{library}"));
            Assert.Contains(library, listed, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Node_for_development_keeps_its_data()
    {
        var folder = server.EmptyFolder();
        await DevNodeTests.CheckAsync(arguments => server.Packed.StartOf(folder, server.Program, arguments));
    }

    [Fact]
    public void Demo_on_disk_survives_the_loss_of_a_zone()
    {
        var output = server.Packed.Run(
            server.EmptyFolder(), server.Program,
            "demo", "--script", "kill-zone", "--data", "data", "--http-port", $"{DemoFixture.NextPort()}");
        Assert.Contains("All nodes are ready", output, StringComparison.Ordinal);
        Assert.DoesNotContain("./geo", output, StringComparison.Ordinal);
    }
}
