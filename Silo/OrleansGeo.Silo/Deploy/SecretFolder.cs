using System.ComponentModel;
using System.Diagnostics;
using System.Security.Cryptography;

namespace OrleansGeo.Silo.Deploy;

/// <summary>A folder for secrets that only its owner can read. Only the key of a new certificate replaces a file.</summary>
internal sealed class SecretFolder(string path)
{
    private const UnixFileMode FileAccessMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>The names of the files that were created.</summary>
    public List<string> Created { get; } = [];

    /// <summary>Returns the path of a file.</summary>
    public string this[string name] => Path.Combine(path, name);

    /// <summary>Checks that git does not add the folder to a repository.</summary>
    /// <exception cref="SiloRefusedException">The folder is in a work tree that does not ignore it.</exception>
    public void CheckNotInRepository()
    {
        var existing = new DirectoryInfo(path);
        while (!existing.Exists && existing.Parent is { } parent)
        {
            existing = parent;
        }

        for (var folder = existing; folder is not null; folder = folder.Parent)
        {
            if (Path.Exists(Path.Combine(folder.FullName, ".git")))
            {
                if (!IsIgnored(existing.FullName))
                {
                    throw new SiloRefusedException(
                        $"{path} would be in the git repository {folder.FullName}, but it is for secrets: choose another folder for --out, "
                        + $"or add it to {Path.Combine(folder.FullName, ".gitignore")}.");
                }

                return;
            }
        }
    }

    /// <summary>Creates a file. Does nothing if it exists.</summary>
    public void Create(string name, Func<string> content)
    {
        if (File.Exists(this[name]))
        {
            return;
        }

        var text = content();
        CreateFolderOf(name);
        using var writer = new StreamWriter(this[name], OwnerOnly(FileMode.CreateNew));
        writer.Write(text);
        Created.Add(name);
    }

    /// <summary>Writes a new private key. A renewed certificate must not keep its key, which may have been copied.</summary>
    public ECDsa ReplaceKey(string name)
    {
        var key = CertificateAuthority.NewKey();
        CreateFolderOf(name);
        File.Delete(this[name]);
        Create(name, key.ExportPkcs8PrivateKeyPem);
        return key;
    }

    /// <summary>Creates the folder of a file, which only the owner can open.</summary>
    public void CreateFolderOf(string name)
    {
        var folder = Path.GetDirectoryName(this[name])!;
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(folder);
        }
        else
        {
            Directory.CreateDirectory(folder, FileAccessMode | UnixFileMode.UserExecute);
        }
    }

    /// <summary>Returns the options to write a file that only its owner can read.</summary>
    public static FileStreamOptions OwnerOnly(FileMode mode)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = FileAccessMode;
        }

        return options;
    }

    private bool IsIgnored(string folder)
    {
        try
        {
            return Process.RunAndCaptureText("git", ["-C", folder, "check-ignore", "--quiet", this["keys/admin"]]).ExitStatus.ExitCode == 0;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }
}
