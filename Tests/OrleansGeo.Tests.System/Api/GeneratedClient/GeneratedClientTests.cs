using OrleansGeo.Tests.Api.Demo;

namespace OrleansGeo.Tests.Api.GeneratedClient;

/// <summary>A TypeScript client that is generated from the OpenAPI description. The files beside this one have the steps.</summary>
[Collection(SharedDemo.Name)]
public sealed class GeneratedClientTests(DemoFixture demo) : IDisposable
{
    private const string NotTested = "no client was generated";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-client-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Client_compiles_and_runs_the_first_steps_and_a_transaction()
    {
        foreach (var name in (string[])["package.json", "package-lock.json", "run.js", "steps.ts"])
        {
            File.Copy(SourceTree.PathOf($"Tests/OrleansGeo.Tests.System/Api/GeneratedClient/{name}"), Path.Combine(_folder.FullName, name));
        }

        var installed = InstalledTool.Run("npm", ["ci", "--prefix", _folder.FullName, "--ignore-scripts", "--no-audit"], NotTested);
        Assert.True(installed.Code == 0, installed.Errors);
        var (code, output, errors) = InstalledTool.Run("node", [Path.Combine(_folder.FullName, "run.js"), demo.Host.UrlText], NotTested);
        Assert.True(code == 0, output + errors);
        Assert.Equal("{\"id\":\"abc\",\"total\":123}\n100\n23\n", output);
    }
}
