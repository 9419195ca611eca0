using OrleansGeo.Api.Access;

namespace OrleansGeo.Tests.Api.Access;

/// <summary>A file of API keys, and the text of the created keys.</summary>
public sealed class KeyFile : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-keys-");

    public string Path => System.IO.Path.Combine(_folder.FullName, "keys");

    /// <summary>Adds a key like the command. Returns its text.</summary>
    public string Add(string name, params string[] grants) => Add(name, grants, []);

    /// <summary>Adds a key with limits.</summary>
    public string Add(string name, string[] grants, string[] limits)
    {
        using var output = new StringWriter();
        using var errors = new StringWriter();
        Assert.Equal(0, KeyCommand.Run(name, grants, Path, output, errors, limits));
        Assert.Empty(errors.ToString());
        return output.ToString().Trim();
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
