using OrleansGeo.Security;

namespace OrleansGeo.Api.Access;

/// <summary>Reads and writes the file of API keys.</summary>
internal static class ApiKeyFile
{
    private const int BytesMax = 4 * 1024 * 1024;

    /// <summary>Reads a file.</summary>
    /// <exception cref="UnusableFileException">The file does not exist, or a line in it is invalid.</exception>
    public static ApiKeyRing Read(string path)
    {
        try
        {
            if (new FileInfo(path).Length > BytesMax)
            {
                throw new UnusableFileException($"The key file {path} is larger than {BytesMax} bytes.");
            }

            return ApiKeyRing.Parse(File.ReadAllText(path), out var wrong)
                ?? throw new UnusableFileException($"The key file {path} cannot be used: {wrong}.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UnusableFileException($"The key file {path} cannot be read: {failure.Message}");
        }
    }

    /// <summary>Adds the line of a key to a file. Creates the file if it does not exist.</summary>
    /// <exception cref="UnusableFileException">The file cannot be written, or already has a key with this name.</exception>
    public static void Add(string path, ApiKey key)
    {
        var before = File.Exists(path) ? Read(path) : null;
        if (before?.Has(key.Name) == true)
        {
            throw new UnusableFileException($"The key file {path} already has a key with the name {key.Name}.");
        }

        var gap = before is null or { Fingerprint: "" } || before.Fingerprint.EndsWith('\n') ? "" : "\n";
        try
        {
            File.AppendAllText(path, $"{gap}{key}\n");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UnusableFileException($"The key file {path} cannot be written: {failure.Message}");
        }
    }
}
