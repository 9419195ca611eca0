using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Profiles;

/// <summary>The addresses of a cluster, and the file with the API key for it or the command that prints a token.</summary>
internal sealed record Profile(string Name, ImmutableArray<string> Urls, string? KeyFile, string? Command)
{
    /// <summary>Reads the file or runs the command; null if the profile has neither.</summary>
    public ApiKey? GetKey() => KeyFile is not null ? Target.ReadKey(KeyFile) : Command is not null ? TokenCommand.Run(Command) : null;
}

/// <summary>The user's profiles. Only the user can read the file.</summary>
internal sealed class ProfileFile(string path, string? current, ImmutableArray<Profile> profiles)
{
    /// <summary>The name that stands for no profile.</summary>
    public const string NoProfile = "default";

    /// <summary>The name of the profile that is in use; null for none.</summary>
    public string? Current { get; } = current;

    public ImmutableArray<Profile> Profiles { get; } = profiles;

    public static ProfileFile Read(CliHost host)
    {
        var path = Path.Combine(host.ConfigurationDirectory, "profiles.json");
        if (!File.Exists(path))
        {
            return new(path, null, []);
        }

        try
        {
            using var json = JsonDocument.Parse(File.ReadAllText(path));
            var root = json.RootElement;
            var profiles = root.Items("profiles").Select(static profile => new Profile(
                profile.Text("name"), [.. profile.Items("urls").Select(static url => url.GetString()!)],
                profile.Has("keyFile") ? profile.Text("keyFile") : null,
                profile.Has("tokenCommand") ? profile.Text("tokenCommand") : null));
            return new(path, root.Has("current") ? root.Text("current") : null, [.. profiles]);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException or JsonException)
        {
            throw CommandFailedException.Usage($"the profiles in {path} cannot be read: {failed.Message}");
        }
    }

    /// <summary>Returns a profile.</summary>
    public Profile Find(string name) => Profiles.FirstOrDefault(profile => profile.Name == name)
        ?? throw CommandFailedException.Usage($"there is no profile '{name}'", "geo profile list");

    /// <summary>Adds a profile, or replaces the one with the same name.</summary>
    public void Put(Profile profile) => Write(Current, [.. Profiles.Where(one => one.Name != profile.Name), profile]);

    /// <summary>Removes a profile.</summary>
    public void Remove(string name)
    {
        var removed = Find(name);
        Write(Current == name ? null : Current, Profiles.Remove(removed));
    }

    /// <summary>Makes a profile the one that is used without options; <see cref="NoProfile"/> for none.</summary>
    public void Use(string name) => Write(name == NoProfile ? null : Find(name).Name, Profiles);

    private void Write(string? current, ImmutableArray<Profile> profiles)
    {
        var listed = profiles.Select(static one => JsonText.Object(
            ("name", one.Name), ("urls", one.Urls), ("keyFile", one.KeyFile), ("tokenCommand", one.Command)));
        string json = JsonText.Object(("current", current), ("profiles", listed));
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows())
            {
                options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            }

            // A new file replaces the old one at once, so that an interrupted command leaves a whole file.
            var written = $"{path}.{Environment.ProcessId}";
            using (var writer = new StreamWriter(written, options))
            {
                writer.WriteLine(json);
            }

            File.Move(written, path, overwrite: true);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            throw CommandFailedException.Usage($"the profiles cannot be written: {failed.Message}");
        }
    }
}
