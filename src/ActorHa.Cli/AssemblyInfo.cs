using System.Runtime.CompilerServices;

[assembly: InternalsVisibleTo("ActorHa.Cli.Tests")]
