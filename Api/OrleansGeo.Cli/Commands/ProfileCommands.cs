using System.CommandLine;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Profiles;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>Commands for profiles, which name clusters.</summary>
internal static class ProfileCommands
{
    /// <summary>Creates <c>geo profile</c>.</summary>
    public static Command Make(CommandFactory cli, CliHost host) => CommandFactory.Group(
        "profile", "names for clusters, with their addresses and API keys",
        cli.New("list", "list the profiles", session =>
        {
            var file = ProfileFile.Read(host);
            var table = new TextTable("current", "name", "urls", "key file");
            table.Add(file.Current is null ? "*" : "", ProfileFile.NoProfile, Target.DefaultNode, "");
            foreach (var profile in file.Profiles)
            {
                table.Add(
                    profile.Name == file.Current ? "*" : "", profile.Name, string.Join(", ", profile.Urls),
                    profile.Command is { } command ? $"$({command})" : profile.KeyFile ?? "");
            }

            table.WriteTo(session.Output);
            return Task.CompletedTask;
        }),
        Add(cli, host),
        OfName(cli, host, "use", "use a profile for all further commands; 'default' for none", static (file, name) => file.Use(name)),
        OfName(cli, host, "remove", "remove a profile", static (file, name) => file.Remove(name)));

    private static Command Add(CommandFactory cli, CliHost host)
    {
        var name = new Argument<string>("NAME") { Description = "name of the profile" };
        var keyFile = CommandFactory.Text(
            "--key-file", "FILE", "file with the API key; it is read again for each command, so that the key can be replaced");
        var command = CommandFactory.Text(
            "--token-command", "COMMAND",
            "line of the shell that prints a token; it is run for each command, and again when the token has expired");
        return cli.New("add", "add a profile with the addresses of --url, or replace it", session =>
        {
            var urls = session.GivenUrls;
            if (urls.IsEmpty || session.Get(name) == ProfileFile.NoProfile)
            {
                throw CommandFailedException.Usage(urls.IsEmpty
                    ? "a profile needs the address of a node: --url https://geo.example:7100"
                    : $"the name '{ProfileFile.NoProfile}' stands for no profile; choose another one");
            }

            var path = session.Get(keyFile) is { } file ? Path.GetFullPath(file) : null;
            var profile = new Profile(session.Get(name), urls, path, session.Get(command));
            if (profile is { KeyFile: not null, Command: not null })
            {
                throw CommandFailedException.Usage("--key-file and --token-command cannot be used together");
            }

            profile.GetKey();
            ProfileFile.Read(host).Put(profile);
            session.WriteMessage($"The profile was added. To use it: geo profile use {session.Get(name)}");
            return Task.CompletedTask;
        }, name, keyFile, command);
    }

    private static Command OfName(CommandFactory cli, CliHost host, string verb, string description, Action<ProfileFile, string> run)
    {
        var name = new Argument<string>("NAME") { Description = "name of the profile", HelpName = "NAME" };
        name.CompletionSources.Add(_ => ProfileFile.Read(host).Profiles.Select(static profile => profile.Name));
        return cli.New(verb, description, session =>
        {
            run(ProfileFile.Read(host), session.Get(name));
            return Task.CompletedTask;
        }, name);
    }
}
