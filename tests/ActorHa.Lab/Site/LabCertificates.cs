namespace ActorHa.Lab;

/// <summary>The certificates of a lab's members, made by <c>ops/make-certificates</c> as a real site's are.</summary>
public static class LabCertificates
{
    /// <summary>The site with certificates: its own, else those of the lab's authority, which are kept until a fresh start.</summary>
    public static SiteDescription Give(SiteDescription site, LabPaths paths, bool fresh)
    {
        if (site.Etcd.Plain || site.Etcd.Tls is not null) return site;
        // etcd has written down how it reaches its peers.
        if (IsPlain(site, paths)) return site with { Etcd = site.Etcd with { Plain = true } };
        var pki = Path.Combine(paths.Dir, "pki");
        // An earlier lab in this folder may have had other addresses, or a CA of the other kind.
        if ((fresh || site.HostsSign) && Directory.Exists(pki)) Directory.Delete(pki, recursive: true);
        Make(site, paths, pki);
        return site with { Etcd = site.Etcd with { Tls = new($"{pki}/ca.crt", $"{pki}/{{host}}.crt", $"{pki}/{{host}}.key") } };
    }

    /// <summary>Puts a member's files where <c>actorha init</c> does; init.sh lays that folder over /etc.</summary>
    internal static void Install(EtcdTls tls, MemberDescription member, string etc)
    {
        var folder = Directory.CreateDirectory($"{etc}/signing/actorha/tls").FullName;
        File.WriteAllText($"{folder}/../peers.conf", "");
        foreach (var (from, name) in new[] { (tls.Ca, "ca.crt"), (tls.Certificate, "member.crt"), (tls.Key, "member.key") })
            File.Copy(SiteFiles.Own(from, member), $"{folder}/{name}", overwrite: true);
        if (member.Slot is not null) File.Copy(Path.ChangeExtension(tls.Ca, "key"), $"{folder}/ca.key", overwrite: true);
    }

    /// <summary>Whether the hosts' disks are of a lab without certificates; <c>up --fresh</c> empties them.</summary>
    private static bool IsPlain(SiteDescription site, LabPaths paths) =>
        File.Exists(paths.Site)
        && site.Members.Any(m => Directory.Exists(Path.Combine(paths.Disk(m.Name), "etcd")))
        && SiteDescription.Parse(File.ReadAllText(paths.Site), paths.Site).Etcd.Tls is null;

    private static void Make(SiteDescription site, LabPaths paths, string pki)
    {
        var missing = site.Members.Where(m => !File.Exists($"{pki}/{m.Name}.crt")).Select(m => $"{m.Name}={m.Address}").ToList();
        if (missing.Count == 0) return;
        if (site.HostsSign)
        {
            var authority = Setup.Certificates.NewAuthority(site.Cluster, DateTimeOffset.UtcNow, isHostsOnly: true);
            File.WriteAllText($"{Directory.CreateDirectory(pki)}/ca.crt", authority.Certificate);
            SiteFiles.WriteSecret($"{pki}/ca.key", authority.Key);
        }

        var script = Path.Combine(paths.Dir, "make-certificates");
        File.WriteAllText(script, SiteFiles.Resource("make-certificates"));
        Tool.Run(null, ["bash", script, pki, .. missing]);
    }
}
